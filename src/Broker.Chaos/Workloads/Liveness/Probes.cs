using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Client.Health;
using Broker.Protocol;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Chaos.Workloads.Liveness;

/// <summary>Tries every kind of operation, and the health check, with new clients alongside a workload.</summary>
internal sealed class Probes : IAsyncDisposable
{
    /// <summary>Their client id, and the start of the names of their topic, groups and transactional ids.</summary>
    public const string Prefix = "chaos-probe";

    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Stage _stage;
    private readonly TimeSpan _limit;
    private readonly TimeSpan _longTimeout;
    private readonly ClientOptions _connection;
    private readonly ProbeOperations _operations;
    private readonly List<Probe> _probes = [];
    private RunningClient? _running;

    /// <param name="groups">The number of group coordinators to cover.</param>
    /// <param name="limit">The time within which every operation must resume.</param>
    public Probes(Stage stage, int brokers, int groups, TimeSpan limit)
    {
        (_stage, _limit) = (stage, limit);

        // A longer attempt tells a slow cluster from a stalled one, and leaves time for more attempts.
        _longTimeout = TimeSpan.FromSeconds(Math.Clamp(limit.TotalSeconds * 0.4, AttemptTimeout.TotalSeconds, 12));
        _connection = stage.Library.Connection with { ClientId = Prefix, OperationTimeout = _longTimeout };
        _operations = new ProbeOperations(brokers, groups, _longTimeout);
    }

    /// <summary>Whether a client that stays connected is probed too.</summary>
    public bool HasRunningClient { get; init; }

    /// <summary>The kinds of operation that the brokers' settings do not allow, each with the error.</summary>
    public Dictionary<string, string> Skipped { get; } = [];

    /// <summary>Whether a topic, group or transactional id belongs to the probes.</summary>
    public static bool Owns(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Each operation must succeed once, so that a broken probe is not taken for an outage.</summary>
    public async Task PrepareAsync(CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(_stage.Library.Connection with { ClientId = Prefix });
        await _operations.CreateTopicAsync(client, token);

        // The other operations read what this one writes.
        await AddAsync(_operations.All[..1], running: null, token);
        await AddAsync(_operations.All[1..], running: null, token);
        if (HasRunningClient)
        {
            _running = new RunningClient(BrokerClient.Create(_connection), _operations.WithNames("running"));
            await AddAsync(_running.All, _running.Client, token);
        }
    }

    public Task RunAsync(CancellationToken until) => Task.WhenAll(_probes
        .Append(new Probe(Functions.Health, _ => CheckHealthAsync()))
        .Select(probe => probe.RunAsync(_stage.NewProcess(), until)));

    /// <summary>Adds an attempt at every operation after the delay.</summary>
    /// <returns>The timestamp at which they are due.</returns>
    public long Request(TimeSpan delay)
    {
        long due = Stopwatch.GetTimestamp() + (long)(delay.TotalSeconds * Stopwatch.Frequency);
        _probes.ForEach(probe => probe.RequestAt(due));
        return due;
    }

    /// <summary>Waits until every operation has succeeded in an attempt that started after the delay.</summary>
    /// <returns>The operations that have instead been failing for longer than the limit, counted from now.</returns>
    public async Task<string[]> FindStalledAsync(TimeSpan delay, CancellationToken until)
    {
        long started = Stopwatch.GetTimestamp();
        long due = Request(delay);
        while (!_probes.TrueForAll(probe => probe.HasSucceededSince(due))
               && await Deadline.SleepAsync(PollInterval, until))
        {
            if (_probes.Exists(probe => probe.StallSince(started) > _limit))
            {
                // The probes do not start failing at the same instant.
                return
                [
                    .. _probes.Where(probe => probe.StallSince(started) > _limit / 2)
                        .Select(probe => probe.Function[Functions.Probe.Length..]),
                ];
            }
        }

        return [];
    }

    public ValueTask DisposeAsync() => _running?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static bool IsDisallowed(Exception? failure) => failure is RequestException
    {
        Code: ErrorCode.InvalidConfig or ErrorCode.InvalidTransactionTimeout or ErrorCode.InvalidSessionTimeout
        or ErrorCode.UnsupportedVersion or ErrorCode.PolicyViolation,
    };

    private async Task AddAsync(
        (string Kind, ProbeAction RunAsync)[] operations, BrokerClient? running, CancellationToken token)
    {
        string?[] refusals = await Task.WhenAll(operations.Select(each => TryAsync(each.Kind, each.RunAsync)));
        foreach (((string kind, ProbeAction runAsync), string? refusal) in operations.Zip(refusals))
        {
            if (refusal is null)
                _probes.Add(new Probe(Functions.Probe + kind, isLong => AttemptAsync(runAsync, running, isLong)));
            else
                Skipped[kind] = refusal;
        }

        async Task<string?> TryAsync(string kind, ProbeAction runAsync)
        {
            long started = Stopwatch.GetTimestamp();
            for (int failures = 0; ; failures++)
            {
                try
                {
                    await AttemptAsync(runAsync, running, isLong: failures > 0);
                    return null;
                }
                catch (InDoubtException failure) when (IsDisallowed(failure.InnerException))
                {
                    return failure.Message;
                }
                catch (InDoubtException failure) when (Stopwatch.GetElapsedTime(started) > TimeSpan.FromMinutes(2))
                {
                    throw new ClusterException(
                        $"the {kind} probe fails without any fault: {failure.Message}; --recovery off runs no probes");
                }
                catch (InDoubtException)
                {
                    await Task.Delay(PollInterval, token);
                }
            }
        }
    }

    // An unrelated warning must not excuse a health check that misses an outage.
    private async Task<OperationValue> CheckHealthAsync()
    {
        HealthSeverity severity = default;
        await AttemptAsync(
            async (client, token) => severity =
                ClusterHealthReport.Highest((await ClusterHealthCheck.RunAsync(client, token)).ServiceFindings),
            running: null,
            isLong: false);
        return new Told(severity switch
        {
            HealthSeverity.Error => "error",
            HealthSeverity.Warning => "warning",
            _ => Functions.Healthy,
        });
    }

    /// <param name="running">Null for a new client, like that of an application that starts during the fault.</param>
    private async Task<OperationValue> AttemptAsync(ProbeAction runAsync, BrokerClient? running, bool isLong)
    {
        TimeSpan limit = isLong ? _longTimeout : AttemptTimeout;
        using CancellationTokenSource timeout = new(limit);
        await using BrokerClient? created = running is null ? BrokerClient.Create(_connection) : null;
        try
        {
            // Closing a producer or consumer may take further timeouts, which must not delay the next attempt.
            await runAsync(running ?? created!, timeout.Token).WaitAsync(timeout.Token);
            return Nothing.Value;
        }
        catch (OperationCanceledException)
        {
            throw new InDoubtException($"timed out after {limit.TotalSeconds} s");
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException or IOException)
        {
            throw new InDoubtException(failure.Message, failure);
        }
    }
}
