using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Client.Telemetry;
using Broker.Protocol;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Gives a queue handler's group a dead-letter topic, and the attempts and backoff of its options.</summary>
/// <param name="verifyOnly">An option that differs from the group's config is an error.</param>
internal sealed class QueueSetup(
    BrokerClient client, QueueHandlerOptions options, bool verifyOnly, HandlerStatus status)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);

    private readonly ILogger _log = GuardedLogger.Create(client.Options.LoggerFactory, HandlerTelemetry.LogCategory);
    private readonly TaskCompletionSource _mayRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the group is set up, or while only an outage prevents that.</summary>
    public Task MayRead => _mayRead.Task;

    public BrokerClient Client => client;

    public bool HasDeadLetterTopic { get; private set; }

    private string Group => options.Consumer.GroupId!;

    /// <summary>Repeats the setup until it succeeds. A refusal fails the host's start, or later its health.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        // Otherwise the defaults and their dead-letter topic would take the place of the declared ones.
        await client.MetadataCache.WhenDeclared(Group).WaitAsync(stopping).ConfigureAwait(false);
        for (int outages = 0; ;)
        {
            try
            {
                HasDeadLetterTopic = await client.Queues.ApplySafeDefaultsAsync(Group, stopping).ConfigureAwait(false);
                await ConfigureAsync(stopping).ConfigureAwait(false);
                break;
            }
            catch (Exception e) when (AdminOperations.IsTransient(e)
                || e is UnreachableException or IOException or ProtocolException
                    or RequestException { Code: ErrorCode.UnknownTopicOrPartition })
            {
                status.Failures[this] = e.Message;
                _log.ReadFailed(e, Group);

                // Partitions work without the metadata quorum, so a member does not wait for it indefinitely.
                if (status.IsQueueMember!() && ++outages >= 2)
                    _mayRead.TrySetResult();
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                string remedy = (e as RequestException)?.Code
                    is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed
                    ? ". Grant the application that permission, or let an operator set the group's configs"
                    : "";
                status.Refuse(this, new InvalidOperationException($"queue handler '{Group}': {e.Message}{remedy}", e));
                _log.ReadFailed(e, Group);
            }

            await Task.Delay(RetryPause, client.Options.Clock, stopping).ConfigureAwait(false);
        }

        status.Failures.TryRemove(this, out _);
        status.Confirm();
        _mayRead.TrySetResult();
    }

    private async Task ConfigureAsync(CancellationToken token)
    {
        QueueSettings given = new()
        {
            DeliveryLimit = options.MaxAttempts,
            RetryBackoff = options.RetryBackoff,
            RetryBackoffMax = options.RetryBackoffMax,
        };
        Dictionary<string, string?> changes = new(given.AllConfigs());
        if (changes.Count == 0)
            return;
        foreach (ConfigEntry config in await client.Queues.DescribeConfigsAsync(Group, token).ConfigureAwait(false))
        {
            if (changes.GetValueOrDefault(config.Name) == config.Value)
                changes.Remove(config.Name);
        }

        if (changes.Count == 0)
            return;
        if (verifyOnly)
        {
            throw new InvalidOperationException(
                "its options differ from its group's configs; remove them, or set "
                + $"{string.Join(" and ", changes.Select(each => $"{each.Key}={each.Value}"))} with "
                + "'broker queue configure'");
        }

        await client.Queues.ConfigureAsync(Group, changes, token).ConfigureAwait(false);
    }
}
