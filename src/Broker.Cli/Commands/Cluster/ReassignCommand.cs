using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster reassign</c></summary>
internal sealed class ReassignCommand : ResultCommand
{
    private readonly Argument<string> _partition = new("partition") { Description = PartitionName.Description };

    private readonly Option<string?> _replicas = new("--replicas", "-r")
    {
        Description = "The target broker ids, preferred leader first: 1,2,4",
    };

    private readonly Option<bool> _cancel = new("--cancel")
    {
        Description = "Cancel the reassignment and restore the original replicas",
    };

    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Replace a reassignment that is in progress",
    };

    public ReassignCommand()
        : base("reassign", "Move a partition's replicas to other brokers; `reassignments` shows the progress")
    {
        Arguments.Add(_partition);
        Options.Add(_replicas);
        Options.Add(_cancel);
        Options.Add(_replace);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string topic, int partition) = PartitionName.Parse(parsed.GetRequiredValue(_partition));
        string? list = parsed.GetValue(_replicas);
        if ((list is null) != parsed.GetValue(_cancel))
            throw new UsageException("specify either --replicas 1,2,3 or --cancel");

        BrokerId[]? replicas = list is null ? null : [.. list.Split(',').Select(BrokerOf)];
        ReassignmentDescription? before = (await client.Admin.ListReassignmentsAsync(token))
            .FirstOrDefault(move => move.Topic == topic && move.Partition == partition);
        if (before is not null && replicas is not null && !parsed.GetValue(_replace))
        {
            throw new UsageException(
                $"{topic}/{partition} is already being reassigned to {string.Join(',', TargetOf(before))}, so nothing "
                + "was changed: wait for it to finish, or use --cancel or --replace");
        }

        string target = replicas is null ? "its original replicas" : string.Join(',', replicas);
        if (await StopsAtAsync($"reassign {topic}/{partition} to {target}", ValidateAsync))
            return null;

        await client.Admin.ReassignAsync(topic, partition, replicas, token);
        JsonObject json = new()
        {
            ["topic"] = topic,
            ["partition"] = partition,
            ["replicas"] = replicas?.Select(id => id.Value).ToJson(),
            ["replaces"] = before is null ? null : TargetOf(before).Select(id => id.Value).ToJson(),
        };
        return new(
            json,
            before is not null ? $"replacing the reassignment to {string.Join(',', TargetOf(before))}:" : null,
            replicas is null
                ? $"{topic}/{partition} is reverting to its original replicas"
                : $"{topic}/{partition} is being reassigned to {string.Join(',', replicas)}");

        async Task ValidateAsync(Preflight check)
        {
            await check.RequireClusterAsync(AclOperation.Alter);
            TopicDescription found = await check.RequireTopicAsync(topic, AclOperation.Describe, partition);
            Preflight.Require(
                replicas is not null || before is not null, ErrorCode.NoReassignmentInProgress,
                "the partition is not being reassigned");
            Preflight.Require(
                replicas?.Distinct().Count() == replicas?.Length, ErrorCode.InvalidReplicaAssignment,
                "a broker is named twice");
            foreach (BrokerId added in replicas?.Except(found.Partitions[partition].Replicas) ?? [])
            {
                Preflight.Require(
                    await check.IsRunningAsync(added), ErrorCode.InvalidReplicaAssignment,
                    $"broker {added} is not running");
            }
        }
    }

    private static IEnumerable<BrokerId> TargetOf(ReassignmentDescription move) => move.Replicas.Except(move.Removing);

    private static BrokerId BrokerOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
            ? new BrokerId(id)
            : throw new UsageException($"--replicas: '{text}' is not a broker id");
}
