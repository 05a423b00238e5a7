using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group describe GROUP</c></summary>
internal sealed class DescribeGroupCommand : ResultCommand
{
    private const string Unknown = "-";

    private readonly Argument<string> _group = CommonOptions.Group();

    public DescribeGroupCommand()
        : base("describe", "Show a group's members, assignments, committed offsets and lag")
    {
        Arguments.Add(_group);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string id = parsed.GetRequiredValue(_group);
        Task<GroupDescription> describing = client.Groups.DescribeAsync(id, token);
        if (await GroupTypes.IsShareGroupAsync(client, id, describing, token))
            return await DescribeQueueCommand.DescribeAsync(client, new(id), token);

        GroupDescription group = await describing;
        long? deadLetters = (await client.Queues.DescribeUsageAsync(id, token))?.DeadLetters;
        GroupLags lags = await GroupLags.ReadAsync(client, id, token);
        TextTable members = new(["MEMBER", "INSTANCE", "CLIENT", "HOST", "ASSIGNED"], group.Members.Select(Row));
        TextTable progress =
            new(["TOPIC", "PARTITION", "COMMITTED", "LOG END", "LAG", "OWNER"], group.Progress.Select(Row));
        JsonObject json = new()
        {
            ["id"] = group.Id,
            ["state"] = group.State,
            ["protocolType"] = group.ProtocolType,
            ["protocol"] = group.Protocol,
            ["coordinator"] = group.Coordinator.Value,
            ["members"] = group.Members.Select(ForMachines).ToJson(),
            ["partitions"] = group.Progress.Select(ForMachines).ToJson(),
            ["deadLetters"] = deadLetters,
            ["streams"] = group.Streams is null ? null : StreamsGroupOutput.ForMachines(group.Streams),
        };
        return new(lags.AddTo(json, id),
        [
            $"group {group.Id}  state {group.State}  coordinator {group.Coordinator}",
            $"protocol {OrUnknown(group.Protocol)}  type {OrUnknown(group.ProtocolType)}",
            lags.Line(id),
            deadLetters is null ? null : $"dead letters {deadLetters}",
            group.Streams is null ? null : new Block(() => StreamsGroupOutput.Print(group.Streams)),
            .. group.Members.Count > 0 ? (Block[])["", members] : [],
            .. group.Progress.Count > 0 ? (Block[])["", progress] : [],
        ])
        {
            Warnings = [lags.Warning],
        };
    }

    public static JsonObject ForMachines(MemberDescription member) => new()
    {
        ["id"] = member.Id,
        ["instanceId"] = member.InstanceId,
        ["clientId"] = member.ClientId,
        ["host"] = member.Host,
        ["assigned"] = member.Assigned?.Select(partition => new JsonObject
        {
            ["topic"] = partition.Topic,
            ["partition"] = partition.Partition,
        }).ToJson(),
    };

    private static JsonObject ForMachines(GroupProgress progress) => new()
    {
        ["topic"] = progress.Partition.Topic,
        ["partition"] = progress.Partition.Partition,
        ["committed"] = progress.Committed?.Value,
        ["logEnd"] = progress.LogEnd?.Value,
        ["lag"] = progress.Lag,
        ["owner"] = progress.Owner,
    };

    private static string[] Row(MemberDescription member) =>
    [
        member.Id,
        OrUnknown(member.InstanceId),
        member.ClientId,
        member.Host,
        member.Assigned is { } assigned
            ? string.Join("  ", assigned.GroupBy(partition => partition.Topic).Select(Partitions))
            : Unknown,
    ];

    private static string Partitions(IGrouping<string, TopicPartition> topic) =>
        $"{topic.Key}/{string.Join(',', topic.Select(partition => partition.Partition))}";

    private static string[] Row(GroupProgress progress) =>
    [
        progress.Partition.Topic,
        Text(progress.Partition.Partition),
        Text(progress.Committed?.Value),
        Text(progress.LogEnd?.Value),
        Text(progress.Lag),
        OrUnknown(progress.Owner),
    ];

    private static string Text(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? Unknown;

    private static string OrUnknown(string? text) => string.IsNullOrEmpty(text) ? Unknown : text;
}
