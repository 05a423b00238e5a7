using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Provides a topic handler's dead-letter topic, whose records must not expire. Thread-safe.</summary>
/// <param name="verifyOnly">Changes nothing, and reports what an operator must do.</param>
internal sealed class DeadLetterTopicSetup(BrokerClient client, HandlerOptions options, bool verifyOnly, ILogger log)
{
    /// <summary>A dead letter is larger than its record, and is not compressed with others.</summary>
    private const string MaxMessageBytes = "16777216";

    /// <summary>A topic that is deleted meanwhile may be created again by its next write, with a retention.</summary>
    private static readonly TimeSpan RecheckAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task? _check;
    private long _checkedAt;

    public string Topic { get; } = options.DeadLetterTarget;

    private string Group => options.Consumer.GroupId!;

    /// <exception cref="InvalidOperationException">The topic is off, or the application may not set it up.</exception>
    public Task EnsureAsync(CancellationToken token)
    {
        lock (_lock)
        {
            if (_check is null or { IsFaulted: true } or { IsCanceled: true }
                || (_check.IsCompleted && client.Options.Clock.GetElapsedTime(_checkedAt) > RecheckAfter))
            {
                _checkedAt = client.Options.Clock.GetTimestamp();
                _check = Task.Run(CheckAsync, CancellationToken.None).Observed();
            }

            return _check.WaitAsync(token);
        }
    }

    private static Shell.Repeated Options(Dictionary<string, string?> configs) =>
        new("-c", configs.Select(each => $"{each.Key}={each.Value}"));

    private async Task CheckAsync()
    {
        if (Topic == "")
            throw new InvalidOperationException("DeadLetterTopic is empty");
        await client.MetadataCache.WhenDeclared(Topic).ConfigureAwait(false);
        try
        {
            await KeepRecordsAsync().ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            throw new InvalidOperationException(
                $"the application may not set up topic '{Topic}'. Grant it Create, Write, DescribeConfigs and "
                + "AlterConfigs on that topic, or set DeadLetterTopic to another", e);
        }

        if (options.DeadLetterTopic is not null && !verifyOnly)
            await NameInGroupAsync().ConfigureAwait(false);
    }

    /// <summary>A retention that is set on the topic itself is the operator's choice, and stays.</summary>
    private async Task KeepRecordsAsync()
    {
        Dictionary<string, string?> missing = DeadLetterConfigs.KeepingConfigs();
        IReadOnlyList<ConfigEntry> current;
        try
        {
            current = await client.Configs.DescribeAsync(ConfigResourceType.Topic, Topic).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            await CreateAsync().ConfigureAwait(false);
            return;
        }

        foreach (ConfigEntry config in current)
        {
            if (config.IsOverridden || config.Value == missing.GetValueOrDefault(config.Name))
                missing.Remove(config.Name);
        }

        if (missing.Count == 0)
            return;
        if (verifyOnly)
        {
            throw new InvalidOperationException($"the records of topic '{Topic}' would expire; run "
                + $"`{Shell.Command($"broker topic alter {Topic} {Options(missing)}")}`");
        }

        await client.Configs.AlterAsync(ConfigResourceType.Topic, Topic, missing).ConfigureAwait(false);
    }

    private async Task CreateAsync()
    {
        if (verifyOnly)
        {
            throw new InvalidOperationException($"topic '{Topic}' does not exist; run "
                + $"`{Shell.Command($"broker topic create {Topic} {Options(DeadLetterConfigs.KeepingConfigs())}")}`");
        }

        bool isKafka = await ApacheKafka.IsKafkaAsync(client, default).ConfigureAwait(false);
        Dictionary<string, string?> configs =
            isKafka ? DeadLetterConfigs.KeepingConfigs() : DeadLetterConfigs.NewConfigs();
        configs["max.message.bytes"] = MaxMessageBytes;

        // If another instance has just created it, the next check reads its configs.
        TopicSettings settings = new() { Partitions = 1, Configs = configs };
        if (await client.AdminClient.TryCreateTopicAsync(Topic, settings, default).ConfigureAwait(false))
            log.Created($"topic '{Topic}'");
    }

    /// <summary>Lets the broker count and redrive the dead letters by the group's name.</summary>
    private async Task NameInGroupAsync()
    {
        try
        {
            var configs = await client.Configs.DescribeAsync(ConfigResourceType.Group, Group).ConfigureAwait(false);
            if (configs.Any(each => each.Name == DeadLetterConfigs.GroupConfig && each.Value != Topic))
            {
                Dictionary<string, string?> name = new() { [DeadLetterConfigs.GroupConfig] = Topic };
                await client.Configs.AlterAsync(ConfigResourceType.Group, Group, name).ConfigureAwait(false);
            }
        }
        catch (RequestException e)
        {
            log.DeadLetterTopicNotNamed(Group, Shell.Command($"--from-topic {Topic}"), e.Message);
        }
    }
}
