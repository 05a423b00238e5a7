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
internal sealed class DescribeGroupCommand : ClientCommand
{
    private const string Unknown = "-";

    private readonly Argument<string> _group = CommonOptions.Group();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public DescribeGroupCommand()
        : base("describe", "Show a group's members, assignments, committed offsets and lag")
    {
        Arguments.Add(_group);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string id = parsed.GetRequiredValue(_group);
        Task<GroupDescription> describing = client.Groups.DescribeAsync(id, token);
        if (await GroupTypes.IsShareGroupAsync(client, id, describing, token))
        {
            await DescribeQueueCommand.PrintAsync(client, new(id), parsed.GetValue(_format), token);
            return;
        }

        GroupDescription group = await describing;
        long? deadLetters = (await client.Queues.DescribeUsageAsync(id, token))?.DeadLetters;
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(new JsonObject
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
            });
            return;
        }

        Console.WriteLine($"group {group.Id}  state {group.State}  coordinator {group.Coordinator}");
        Console.WriteLine($"protocol {OrUnknown(group.Protocol)}  type {OrUnknown(group.ProtocolType)}");
        if (deadLetters is not null)
            Console.WriteLine($"dead letters {deadLetters}");
        if (group.Streams is not null)
            StreamsGroupOutput.Print(group.Streams);
        if (group.Members.Count > 0)
        {
            Console.WriteLine();
            TextTable.Print(["MEMBER", "INSTANCE", "CLIENT", "HOST", "ASSIGNED"], group.Members.Select(Row));
        }

        if (group.Progress.Count > 0)
        {
            Console.WriteLine();
            TextTable.Print(
                ["TOPIC", "PARTITION", "COMMITTED", "LOG END", "LAG", "OWNER"], group.Progress.Select(Row));
        }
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
