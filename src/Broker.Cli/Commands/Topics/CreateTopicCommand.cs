using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic create</c></summary>
internal sealed class CreateTopicCommand : ResultCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<int?> _partitions = new("--partitions", "-p")
    {
        Description = "Default: the cluster's num.partitions",
    };

    private readonly Option<short?> _replication = new("--replication-factor", "-r")
    {
        Description = "Default: the cluster's default.replication.factor",
    };

    private readonly Option<string[]> _configs = new("--config", "-c")
    {
        Description = "name=value; may be repeated",
    };

    private readonly Option<bool> _ifNotExists = new("--if-not-exists")
    {
        Description = "Succeed without changes if the topic exists",
    };

    public CreateTopicCommand()
        : base("create", "Create a topic and wait until its partitions have leaders")
    {
        Arguments.Add(_topic);
        Options.Add(_partitions);
        Options.Add(_replication);
        Options.Add(_configs);
        Options.AddAll(_ifNotExists, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        TopicSettings settings = new()
        {
            // -1 is the protocol's value for the cluster default.
            Partitions = parsed.GetValue(_partitions) == -1 ? null : parsed.GetAtLeast(_partitions, 1),
            ReplicationFactor = parsed.GetValue(_replication) == -1 ? null : parsed.GetAtLeast(_replication, (short)1),
            Configs = CommonOptions.Pairs(parsed.GetValue(_configs) ?? [], "--config"),
        };
        TopicId? id;
        try
        {
            if (await StopsAtAsync($"create topic '{name}'", check => check.CreateTopicAsync(name, settings)))
                return null;
            id = await client.Admin.CreateTopicAsync(name, settings, token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAlreadyExists && parsed.GetValue(_ifNotExists))
        {
            id = null;
        }

        return new(
            new JsonObject { ["name"] = name, ["id"] = id?.ToString(), ["created"] = id is not null },
            id is null ? $"topic '{name}' already exists" : $"created topic '{name}' ({id})");
    }
}
