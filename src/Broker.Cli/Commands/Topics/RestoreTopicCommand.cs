using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic restore</c></summary>
internal sealed class RestoreTopicCommand : ResultCommand
{
    private readonly Argument<string> _name = new("name") { Description = "The topic or queue in the backup" };

    private readonly Option<string> _time = new("--time")
    {
        Description = $"Use the last backup up to {PositionText.TimeForms}; default: the last that has the topic",
    };

    private readonly Option<long?> _point = new("--point") { Description = "A backup point, instead of --time" };
    private readonly Option<string> _as = new("--as") { Description = "A new name; default: the original one" };
    private readonly Option<bool> _groups = new("--with-groups") { Description = "Also restore the groups' offsets" };

    private readonly Option<int?> _factor = new("--replication-factor", "-r")
    {
        Description = "The replicas of each partition; default: as in the backup",
    };

    private readonly Option<string[]> _configs = new("--config", "-c")
    {
        Description = "Override a topic config, as NAME=VALUE; repeatable",
    };

    private readonly Option<bool> _acceptLoss = new("--accept-data-loss")
    {
        Description = "Use a partial point; list the missing and corrupt objects, and restore without their records",
    };

    private readonly Option<bool> _yes = new("--yes") { Description = "Restore. Without it, print the plan" };
    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Return once the restore has started" };

    public RestoreTopicCommand()
        : base("restore", "Restore a topic or queue from the backup into the running cluster")
    {
        Arguments.Add(_name);
        foreach (Option option in (Option[])[_time, _point, _as, _groups, _factor, _configs, _yes, _noWait])
            Options.Add(option);
        Options.AddAll(_acceptLoss, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var request = new TopicRestoreRequest(parsed.GetRequiredValue(_name))
        {
            Time = parsed.GetValue(_time) is { } time ? PositionText.ParseTime(_time.Name, time) : null,
            Point = parsed.GetValue(_point),
            NewName = parsed.GetValue(_as),
            WithGroups = parsed.GetValue(_groups),
            AcceptDataLoss = parsed.GetValue(_acceptLoss),
            ReplicationFactor = parsed.GetValue(_factor),
            Configs = CommonOptions.Pairs(parsed.GetValue(_configs) ?? [], _configs.Name),
        };
        bool starts = parsed.IsConfirmed(_yes);
        bool waits = starts && !parsed.GetValue(_noWait);
        TopicRestorePlan plan =
            await (starts ? client.Restores.StartAsync(request, token) : client.Restores.PlanAsync(request, token));
        parsed.Print(new(null, () => Print(plan)));
        foreach (RestoredTopic topic in waits ? plan.Topics : [])
            await client.Restores.WaitAsync(topic.Name, ProgressPrinter(), token);

        return new(
            ToJson(plan, starts, waits),
            waits ? $"Restored {plan.Topics[0].Name}."
            : starts ? "Started; see 'broker topic restores'."
            : "Nothing was changed. To restore, repeat the command with --yes.");
    }

    private static Action<TopicRestoreStatus> ProgressPrinter()
    {
        TopicRestoreStatus? printed = null;
        return status =>
        {
            if (status == printed)
                return;
            printed = status;
            Console.Error.WriteLine(
                $"{status.Topic}: {status.FinishedPartitions} of {status.Partitions} partitions restored, "
                + $"{CountText.Of(status.RemainingOffsets, "offset")} left. {status.Problem}".TrimEnd());
        };
    }

    private static void Print(TopicRestorePlan plan)
    {
        Console.WriteLine($"Backup point {plan.Point}, taken at {plan.Time:u}");
        TextTable.Print(
            ["TOPIC", "PARTITIONS", "REPLICAS", "SIZE", "GROUPS"],
            plan.Topics.Select(string[] (each) =>
            [
                each.Name, $"{each.Partitions}", $"{each.ReplicationFactor}", ByteText.Of(each.Bytes),
                string.Join(',', each.Groups.DefaultIfEmpty("-")),
            ]));
        foreach (string note in plan.Notes)
            Console.WriteLine(note);
    }

    private static JsonObject ToJson(TopicRestorePlan plan, bool isStarted, bool isRestored) => new()
    {
        ["point"] = plan.Point,
        ["time"] = plan.Time,
        ["isStarted"] = isStarted,
        ["isRestored"] = isRestored,
        ["notes"] = plan.Notes.ToJson(),
        ["topics"] = plan.Topics.Select(each => new JsonObject
        {
            ["name"] = each.Name,
            ["partitions"] = each.Partitions,
            ["replicationFactor"] = each.ReplicationFactor,
            ["bytes"] = each.Bytes,
            ["groups"] = each.Groups.ToJson(),
        }).ToJson(),
    };
}
