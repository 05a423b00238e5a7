using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group reset GROUP --topic T --to earliest|latest|OFFSET|TIME</c></summary>
internal sealed class ResetGroupCommand : ResultCommand
{
    private readonly Argument<string> _group = CommonOptions.Group();

    private readonly Option<string> _topic = new("--topic", "-t")
    {
        Description = "Reset all partitions of this topic",
        Required = true,
    };

    private readonly Option<string> _to = new("--to")
    {
        Description = $"{PositionText.Forms}; limited to each partition's range",
        Required = true,
    };

    private readonly Option<bool> _plan = new("--plan") { Description = "Only print the new offsets" };
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly bool _isQueue;

    public ResetGroupCommand(bool isQueue = false)
        : base("reset", $"Reset an empty {(isQueue ? "share group's start" : "group's committed")} offsets")
    {
        _isQueue = isQueue;
        Arguments.Add(_group);
        Options.Add(_topic);
        Options.Add(_to);
        Options.Add(_plan);
        Options.AddAll(DryRun.Option(), LossConsent.AcceptOption());
        if (isQueue)
            Options.Add(_host);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string group = parsed.GetRequiredValue(_group);
        StartPosition to = PositionText.Parse("--to", parsed.GetRequiredValue(_to));
        string topic = parsed.GetRequiredValue(_topic);
        if (_isQueue)
        {
            string id = await QueueArgument.FindReplicatedAsync(client, new(group, parsed.GetValue(_host)), token);
            (group, topic) = (id, topic == group ? id : topic);
        }

        var planning = _isQueue ? null : client.Groups.PlanResetAsync(group, topic, to, token);
        bool isQueue = planning is null || await GroupTypes.IsShareGroupAsync(client, group, planning, token);
        var resets = await (isQueue ? client.Queues.PlanResetAsync(group, topic, to, token) : planning!);

        // A queue deletes the records before its own group's start.
        long skipped = isQueue && group == topic ? await CountSkippedAsync(client, topic, resets, token) : 0;
        NamedLoss[] losses = skipped == 0 ? [] : [new(group, $"up to {CountText.Of(skipped, "job")} never run")];
        bool isPlan = parsed.GetValue(_plan) || parsed.IsDryRun();
        if (parsed.IsDryRun())
            await ValidateAsync(new(client, token), group, topic);
        if (!isPlan || parsed.IsDryRun())
            LossConsent.Of(parsed).Require(losses);
        if (!isPlan && isQueue)
            await client.Queues.ResetAsync(group, resets, token);
        else if (!isPlan)
            await client.Groups.ResetAsync(group, resets, token);

        JsonObject json = new()
        {
            ["group"] = group,
            ["done"] = !isPlan,
            ["discards"] = losses.Select(each => each.Description).ToJson(),
            ["partitions"] = resets.Select(ForMachines).ToJson(),
        };
        return new(json,
        [
            new TextTable(["TOPIC", "PARTITION", "FROM", "TO"], resets.Select(Row)),
            .. losses.Select(loss => $"DISCARDS DATA: {loss.Description}"),
            isPlan ? $"group '{group}' was not changed" : $"reset the offsets of group '{group}'",
        ]);
    }

    private static async Task ValidateAsync(Preflight check, string group, string topic)
    {
        await check.RequireTopicAsync(topic, AclOperation.Read);
        try
        {
            await check.RequireEmptyGroupAsync(group, AclOperation.Read);
        }
        catch (RequestException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            // A reset creates the group.
        }
    }

    private static async Task<long> CountSkippedAsync(
        BrokerClient client, string topic, IEnumerable<OffsetReset> resets, CancellationToken token)
    {
        var gaps = await client.AdminClient.FindGapsAsync([topic], token);
        return resets.Sum(each => gaps.GetValueOrDefault(each.Partition, OffsetGaps.None)
            .Distance((each.From ?? each.To).Value, each.To.Value));
    }

    private static JsonObject ForMachines(OffsetReset reset) => new()
    {
        ["topic"] = reset.Partition.Topic,
        ["partition"] = reset.Partition.Partition,
        ["from"] = reset.From?.Value,
        ["to"] = reset.To.Value,
    };

    private static string[] Row(OffsetReset reset) =>
    [
        reset.Partition.Topic,
        reset.Partition.Partition.ToString(CultureInfo.InvariantCulture),
        reset.From?.ToString() ?? "-",
        reset.To.ToString(),
    ];
}
