using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic accept-state-loss</c></summary>
internal sealed class AcceptStateLossCommand : ResultCommand
{
    private readonly Argument<string> _partition = new("partition") { Description = PartitionName.Description };

    public AcceptStateLossCommand()
        : base("accept-state-loss", "Bring a partition online without the queue and producer state that it has lost")
    {
        Arguments.Add(_partition);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string topic, int index) = PartitionName.Parse(parsed.GetRequiredValue(_partition));
        if (await StopsAtAsync($"bring {topic}/{index} online without its lost state", ValidateAsync))
            return null;

        bool elected = await client.Partitions.AcceptStateLossAsync(new TopicPartition(topic, index), token);
        return new(
            new JsonObject { ["topic"] = topic, ["partition"] = index, ["elected"] = elected },
            elected
                ? $"{topic}/{index} is online. For each queue on it, run "
                    + $"`{Shell.Command($"broker queue reset GROUP --topic {topic} --to earliest")}`, "
                    + "or waiting jobs may be skipped"
                : $"{topic}/{index} already has a leader; nothing changed");

        async Task ValidateAsync(Preflight check)
        {
            await check.RequireClusterAsync(AclOperation.Alter);
            TopicDescription found = await check.RequireTopicAsync(topic, AclOperation.Describe, index);
            if (found.Partitions[index].Leader != BrokerId.None)
                check.Warn("it already has a leader, so nothing would change");
        }
    }
}
