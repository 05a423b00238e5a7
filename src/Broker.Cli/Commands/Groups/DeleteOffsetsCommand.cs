using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group delete-offsets GROUP --topic TOPIC</c></summary>
internal sealed class DeleteOffsetsCommand : ResultCommand
{
    private readonly Argument<string> _group = CommonOptions.Group();
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only print the offsets" };
    private readonly Option<string> _topic = new("--topic", "-t")
    {
        Description = "Delete the offsets of all partitions of this topic",
        Required = true,
    };

    public DeleteOffsetsCommand()
        : base("delete-offsets", "Delete a group's committed offsets in a topic that no member is subscribed to")
    {
        Arguments.Add(_group);
        Options.AddAll(_topic, _dryRun);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string group, string topic) = (parsed.GetRequiredValue(_group), parsed.GetRequiredValue(_topic));
        var offsets = (await client.Groups.ListOffsetsAsync(group, token))
            .Where(each => each.Key.Topic == topic).OrderBy(each => each.Key.Partition).ToArray();
        if (offsets.Length == 0)
        {
            throw new RequestException(
                ErrorCode.ResourceNotFound, $"group '{group}' has no committed offsets in topic '{topic}'",
                "check both names with `broker group describe`; a queue has no committed offsets");
        }

        bool isApplied = !parsed.GetValue(_dryRun);
        if (isApplied)
            await client.Groups.DeleteOffsetsAsync(group, offsets.Select(each => each.Key), token);
        else
            await RequireUnassignedAsync(client, group, topic, token);
        JsonObject json = new()
        {
            ["group"] = group,
            ["topic"] = topic,
            ["applied"] = isApplied,
            ["offsets"] = offsets.Select(each =>
                new JsonObject { ["partition"] = each.Key.Partition, ["committed"] = each.Value.Value }).ToJson(),
        };
        return new(
            json,
            new TextTable(
                ["PARTITION", "COMMITTED"], offsets.Select(each => new[] { $"{each.Key.Partition}", $"{each.Value}" })),
            $"{(isApplied ? "deleted" : "would delete")} the offsets of '{topic}' in group '{group}'");
    }

    private static async Task RequireUnassignedAsync(
        BrokerClient client, string group, string topic, CancellationToken token)
    {
        if ((await client.Groups.DescribeAsync(group, token)).Members
            .Any(member => member.Assigned?.Any(partition => partition.Topic == topic) == true))
        {
            throw new RequestException(
                ErrorCode.GroupSubscribedToTopic, $"the offsets of '{topic}' could not be deleted",
                $"a member of group '{group}' reads that topic; stop or unsubscribe it first");
        }
    }
}
