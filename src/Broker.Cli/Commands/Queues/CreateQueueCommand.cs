using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Metadata;
using Broker.Protocol;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue create NAME</c></summary>
internal sealed class CreateQueueCommand : ResultCommand
{
    private readonly Argument<string> _name = new("name") { Description = "The name of the topic and its share group" };
    private readonly PolicyOptions _policies = new();
    private readonly Option<int?> _partitions = new("--partitions", "-p")
    {
        Description = "Default: the cluster's num.partitions, or 1 with --max-length",
    };

    private readonly Option<short?> _replication = new("--replication-factor", "-r")
    {
        Description = "Default: the cluster's default.replication.factor",
    };

    private readonly Option<string?> _maxBytes = new("--max-bytes")
    {
        Description = "The backlog at which a partition refuses producers, or -1 for no limit; default: 1GiB",
    };

    private readonly Option<string[]> _configs = new("--config", "-c")
    {
        Description = "A group or topic config as name=value; may be repeated",
    };

    private readonly Option<bool> _convert = new("--convert-topic")
    {
        Description = "Turn an existing topic into the queue; its records become jobs, and are deleted when finished",
    };

    public CreateQueueCommand()
        : base("create", "Create a queue that keeps each job until it is finished or dead-lettered; safe to repeat")
    {
        Arguments.Add(_name);
        Options.AddAll(_partitions, _replication, _maxBytes, _configs, _convert);
        Options.AddAll([DryRun.Option(), LossConsent.AcceptOption(), .. _policies.All]);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_name);
        QueueSettings settings = new()
        {
            Partitions = parsed.GetAtLeast(_partitions, 1),
            ReplicationFactor = parsed.GetAtLeast(_replication, (short)1),
            Configs = _policies.AddTo(CommonOptions.Pairs(parsed.GetValue(_configs) ?? [], "--config"), parsed),
            ConvertTopic = parsed.GetValue(_convert),
        };
        if ((parsed.GetValue(_maxBytes) == "-1" ? -1 : parsed.GetBytes(_maxBytes, 1, maxGiB: 1 << 20)) is { } limit)
            settings = settings with { MaxBytes = limit };

        LossConsent.Of(parsed).Require(await LossesOfConversionAsync(client, name, settings, token));
        if (await StopsAtAsync($"create queue '{name}'", check => ValidateAsync(check, client, name, settings, token)))
            return null;

        bool isNew = await client.Queues.CreateAsync(name, settings, token);
        HasChangedRules = isNew && settings.ConvertTopic;
        return new(
            new JsonObject { ["name"] = name, ["created"] = isNew },
            isNew ? $"created queue '{name}'" : $"queue '{name}' already exists; its settings stay");
    }

    private static async Task<NamedLoss[]> LossesOfConversionAsync(
        BrokerClient client, string name, QueueSettings settings, CancellationToken token)
    {
        NamedLoss[] losses = [.. LossesOfLimits(name, settings).Select(each => new NamedLoss(name, each))];
        bool converts = settings.ConvertTopic && losses is not []
            && await new Preflight(client, token).FindTopicAsync(name) is not null
            && !await client.Queues.ExistsAsync(name, token);
        return converts ? losses : [];
    }

    private static IEnumerable<string> LossesOfLimits(string name, QueueSettings settings)
    {
        Dictionary<string, string?> configs = new(settings.Configs);
        configs.TryAdd(ShareConfigTable.DeadLetterTopic, QueueConfigs.DeadLetterTopicOf(name));
        return configs.Keys.Select(key => ChangeReviews.LossOfConversion(key, configs.GetValueOrDefault))
            .OfType<string>();
    }

    private static async Task ValidateAsync(
        Preflight check, BrokerClient client, string name, QueueSettings settings, CancellationToken token)
    {
        var isOfGroup = settings.Configs.ToLookup(each => Preflight.IsOfShareGroup(each.Key));
        Dictionary<string, string?> ofTopic = new(isOfGroup[false]) { [QueueConfigs.IsQueue] = "true" };
        await check.ConfigureAsync(
            ConfigResourceType.Group, name, isOfGroup[true].Where(at => at.Key != ShareConfigTable.DeadLetterTopic));
        if (await check.FindTopicAsync(name) is null)
        {
            await check.CreateTopicAsync(
                name,
                new()
                {
                    Partitions = settings.Partitions,
                    ReplicationFactor = settings.ReplicationFactor,
                    Configs = ofTopic,
                });
        }
        else if (await client.Queues.ExistsAsync(name, token))
        {
            check.Warn("it already exists, so its settings would stay");
        }
        else
        {
            Preflight.Require(
                settings.ConvertTopic, ErrorCode.TopicAlreadyExists,
                "a topic that is not a queue has this name; choose another, or add --convert-topic");
            await check.ConfigureAsync(ConfigResourceType.Topic, name, ofTopic);
            check.Warn("the topic of this name is converted, and its records become jobs");
            foreach (string loss in LossesOfLimits(name, settings))
                check.Discard(loss);
        }
    }
}
