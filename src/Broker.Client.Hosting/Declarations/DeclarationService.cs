using Broker.Client.Administration;
using Broker.Client.Hosting.Processing;
using Broker.Client.Queues;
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
    private readonly Lock _gate = new();
    private readonly Dictionary<Declaration, TaskCompletionSource> _done = declared.ToDictionary(
        each => each, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    private volatile string? _problem = "the cluster has not responded yet";
    private Task? _running;

    public IEnumerable<string> Problems() => _problem is { } problem ? [$"declarations: {problem}"] : [];

    /// <summary>Completes when a declared name exists. A send before the host's start begins the work.</summary>
    public Task WhenDoneAsync(string name)
    {
        if (declared.Find(each => each.Names.Contains(name)) is not { } declaration)
            return Task.CompletedTask;
        Start();
        return _done[declaration].Task;
    }

    /// <exception cref="InvalidOperationException">A topic or queue is missing, or cannot be created.</exception>
    public async Task StartingAsync(CancellationToken token)
    {
        Start();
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
        await (_running ?? Task.CompletedTask).WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stop.Cancel();

    public Task StartAsync(CancellationToken token) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken token) => Task.CompletedTask;

    // One broker may not know a new topic yet, although another has described it.
    private static bool IsOutage(Exception error) => AdminOperations.IsTransient(error)
        || error is UnreachableException or IOException or RequestException { Code: ErrorCode.UnknownTopicOrPartition };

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

    private void Start()
    {
        lock (_gate)
        {
            _ = _outcome.Task.Observed();
            _running ??= Task.Run(() => RunAsync(_stop.Token), CancellationToken.None);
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
                else if (pending.Remove(each))
                    _done[each].SetResult();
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

        // Null without the permission DescribeConfigs.
        Dictionary<string, string?>? configs =
            topic is null ? null : await ConfigsAsync(ConfigResourceType.Topic, each.Name, stop).ConfigureAwait(false);
        bool isNoQueue = each is QueueDeclaration && configs is not null
            && configs.GetValueOrDefault(QueueClient.QueueConfig) != "true";
        if (topic is not null && !isNoQueue)
            return await CompareAsync(each, topic, configs ?? [], stop).ConfigureAwait(false);

        if (options.VerifyOnly)
        {
            return isNoQueue
                ? $"'{each.Name}' is not a queue; convert it with `{each.Command(converts: true)}`"
                : $"{each.Subject} does not exist; create it with `{each.Command(converts: false)}`";
        }

        if (await each.CreateAsync(client, stop).ConfigureAwait(false))
            _log.Created(each.Subject);
        return null;
    }

    private async Task<Dictionary<string, string?>?> ConfigsAsync(
        ConfigResourceType type, string name, CancellationToken stop)
    {
        ErrorCode denied =
            type == ConfigResourceType.Topic ? ErrorCode.TopicAuthorizationFailed : ErrorCode.GroupAuthorizationFailed;
        return (await OrNullAsync(client.Configs.DescribeAsync(type, name, stop), denied).ConfigureAwait(false))
            ?.ToDictionary(config => config.Name, config => config.Value);
    }

    /// <summary>An operator may have changed a setting on purpose, so it is never undone.</summary>
    /// <returns>The problem, if a difference must fail the start.</returns>
    private async Task<string?> CompareAsync(
        Declaration each, TopicDescription topic, Dictionary<string, string?> configs, CancellationToken stop)
    {
        if (each is QueueDeclaration && each.Configs.Any(config => !configs.ContainsKey(config.Key)))
        {
            var ofGroup = await ConfigsAsync(ConfigResourceType.Group, each.Name, stop).ConfigureAwait(false);
            foreach ((string key, string? value) in ofGroup ?? [])
                configs.TryAdd(key, value);
        }

        (List<string> found, List<string> unknown) = Differences.Of(each, topic, configs);
        if (unknown.Count > 0 && options.VerifyOnly)
            found.Add($"{string.Join(", ", unknown)} cannot be verified; check the names, and grant DescribeConfigs");
        if (found.Count == 0)
            return null;
        if (options.VerifyOnly)
            return $"{each.Subject} is not confirmed to match its declaration: {string.Join(", ", found)}";
        _log.DeclarationDiffers(each.Subject, string.Join("; ", found));
        return null;
    }
}
