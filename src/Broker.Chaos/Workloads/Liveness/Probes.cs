using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Client.Health;

namespace Broker.Chaos.Workloads.Liveness;

/// <summary>Tries every kind of operation, and the health check, once a second alongside a workload.</summary>
internal sealed class Probes(Stage stage, int brokers)
{
    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ProbeOperations _operations = new(brokers, AttemptTimeout);

    /// <summary>Each operation must succeed once, so that a broken probe is not taken for an outage.</summary>
    public async Task PrepareAsync(CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(stage.Library.Connection);
        await _operations.PrepareAsync(stage, client, token);
        foreach (var (kind, runAsync) in _operations.All)
        {
            await Deadline.UntilAsync($"the first {kind} probe", TimeSpan.FromMinutes(2), async () =>
            {
                try
                {
                    await AttemptAsync(runAsync);
                    return true;
                }
                catch (InDoubtException)
                {
                    return false;
                }
            }, token);
        }
    }

    public Task RunAsync(CancellationToken until) => Task.WhenAll(
    [
        RepeatAsync(Functions.Health, CheckHealthAsync, until),
        .. _operations.All.Select(
            probe => RepeatAsync(Functions.Probe + probe.Kind, () => AttemptAsync(probe.RunAsync), until)),
    ]);

    private Task RepeatAsync(string function, Func<Task<OperationValue>> attempt, CancellationToken until)
    {
        ClientProcess process = stage.NewProcess();
        Stage slower = stage with { Pause = Interval };
        return slower.TakeTurnsAsync(() => process.DoAsync(function, Nothing.Value, attempt), until);
    }

    private async Task<OperationValue> CheckHealthAsync()
    {
        HealthSeverity severity = default;
        await AttemptAsync(async (client, token) =>
            severity = (await ClusterHealthCheck.RunAsync(client, token)).Severity);
        return new Told(severity switch
        {
            HealthSeverity.Error => "error",
            HealthSeverity.Warning => "warning",
            _ => Functions.Healthy,
        });
    }

    /// <summary>Uses a new client, like an application that starts during the fault.</summary>
    private async Task<OperationValue> AttemptAsync(Func<BrokerClient, CancellationToken, Task> runAsync)
    {
        using CancellationTokenSource timeout = new(AttemptTimeout);
        await using BrokerClient client =
            BrokerClient.Create(stage.Library.Connection with { OperationTimeout = AttemptTimeout });
        try
        {
            // Closing a producer or consumer may take further timeouts, which must not delay the next attempt.
            await runAsync(client, timeout.Token).WaitAsync(timeout.Token);
            return Nothing.Value;
        }
        catch (OperationCanceledException)
        {
            throw new InDoubtException($"timed out after {AttemptTimeout.TotalSeconds} s");
        }
        catch (Exception failure) when (failure is RequestException or IOException)
        {
            throw new InDoubtException(failure.Message, failure);
        }
    }
}
