using Broker.Client.Administration;
using Broker.Client.Hosting.Processing;
using Broker.Client.Telemetry;
using Broker.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Declarations;

/// <summary>
/// Creates or verifies the declared topics and queues before any other hosted service starts. If the cluster is
/// unavailable for too long, the host starts, and the service continues in the background.
/// </summary>
internal sealed class DeclarationService(BrokerClient client, List<Declaration> declared, DeclarationOptions options)
    : IHostedLifecycleService, IProblemSource, IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = GuardedLogger.Create(client.Options.LoggerFactory, HandlerTelemetry.LogCategory);
    private readonly TaskCompletionSource _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private volatile string? _problem = "the cluster has not responded yet";
    private Task _running = Task.CompletedTask;

    public IEnumerable<string> Problems() => _problem is { } problem ? [$"declarations: {problem}"] : [];

    /// <exception cref="InvalidOperationException">A topic or queue is missing, or cannot be created.</exception>
    public async Task StartingAsync(CancellationToken token)
    {
        _running = Task.Run(() => RunAsync(_stop.Token), CancellationToken.None);
        try
        {
            await _outcome.Task.Observed().WaitAsync(options.StartupWait, client.Options.Clock, token)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _log.DeclarationsPending(_problem ?? "");
        }
        catch
        {
            await StopAsync(CancellationToken.None).ConfigureAwait(false);
            throw;
        }
    }

    public async Task StopAsync(CancellationToken token)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stop.Cancel();

    public Task StartAsync(CancellationToken token) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken token) => Task.CompletedTask;

    // One broker may not know a new topic yet, although another has described it.
    private static bool IsOutage(Exception error) => AdminOperations.IsTransient(error)
        || error is IOException or RequestException { Code: ErrorCode.UnknownTopicOrPartition };

    private static async Task<T?> OrNullAsync<T>(Task<T> call, ErrorCode code)
        where T : class
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == code)
        {
            return null;
        }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        List<Declaration> pending = [.. declared];
        while (await TryAllAsync(pending, stop).ConfigureAwait(false) is { } problem)
        {
            if (Interlocked.Exchange(ref _problem, problem) != problem)
                _log.DeclarationsPending(problem);
            await Task.Delay(RetryPause, client.Options.Clock, stop).ConfigureAwait(false);
        }

        _problem = null;
        _outcome.TrySetResult();
    }

    /// <summary>Removes the topics and queues that exist, and returns the problems of the others.</summary>
    private async Task<string?> TryAllAsync(List<Declaration> pending, CancellationToken stop)
    {
        List<string> problems = [];
        foreach (Declaration each in pending.ToArray())
        {
            try
            {
                if (await ApplyAsync(each, stop).ConfigureAwait(false) is { } problem)
                    problems.Add(problem);
                else
                    pending.Remove(each);
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                if (IsOutage(e))
                    return e.Message;
                problems.Add($"{each.Subject}: {e.Message}");
            }
        }

        if (problems.Count == 0)
            return null;
        string all = string.Join("; ", problems);
        _outcome.TrySetException(new InvalidOperationException($"declared topics or queues are not ready: {all}"));
        return all;
    }

    /// <summary>Looks first, so that an application needs no permission to create what exists.</summary>
    /// <returns>The problem, if any.</returns>
    private async Task<string?> ApplyAsync(Declaration each, CancellationToken stop)
    {
        Task<TopicDescription> lookup = client.Admin.DescribeTopicAsync(each.Name, stop);
        TopicDescription? topic = await OrNullAsync(lookup, ErrorCode.UnknownTopicOrPartition).ConfigureAwait(false);

        // Null without the permission DescribeConfigs. Only the name and the partitions can then be checked.
        IReadOnlyDictionary<string, string?>? configs = topic is null
            ? null
            : await OrNullAsync(ConfigsAsync(each.Name, stop), ErrorCode.TopicAuthorizationFailed)
                .ConfigureAwait(false);
        bool isNoQueue = each is QueueDeclaration && configs is not null
            && configs.GetValueOrDefault("broker.queue") != "true";
        if (topic is not null && !isNoQueue)
        {
            WarnOfDifferences(each, topic, configs);
            return null;
        }

        if (options.VerifyOnly)
        {
            return isNoQueue
                ? $"'{each.Name}' is not a queue; convert it with 'broker queue create {each.Name} --convert-topic'"
                : $"{each.Subject} does not exist; create it with 'broker {each.Kind} create {each.Name}'";
        }

        if (await each.CreateAsync(client, stop).ConfigureAwait(false))
            _log.Created(each.Subject);
        return null;
    }

    private async Task<Dictionary<string, string?>> ConfigsAsync(string topic, CancellationToken stop) =>
        (await client.Configs.DescribeAsync(ConfigResourceType.Topic, topic, stop).ConfigureAwait(false))
        .ToDictionary(config => config.Name, config => config.Value);

    // An operator may have changed them on purpose, so they neither fail the start nor are undone.
    private void WarnOfDifferences(
        Declaration each, TopicDescription topic, IReadOnlyDictionary<string, string?>? configs)
    {
        List<string> differences = [];
        if (topic.Partitions.Count < each.Partitions)
            differences.Add($"it has {topic.Partitions.Count} of {each.Partitions} partitions");
        foreach ((string key, string? value) in each.Configs)
        {
            if (value is not null && configs?.GetValueOrDefault(key) is { } actual && actual != value)
                differences.Add($"{key} is {actual}, not {value}");
        }

        if (differences.Count > 0)
            _log.DeclarationDiffers(each.Subject, string.Join("; ", differences));
    }
}
