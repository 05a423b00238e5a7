using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic delete-records</c></summary>
internal sealed class DeleteRecordsCommand : ResultCommand
{
    private readonly Argument<string> _partition = new("partition") { Description = PartitionName.Description };

    private readonly Option<string> _before = new("--before")
    {
        Description = $"The first record to keep: {PositionText.Forms}",
        Required = true,
    };

    private readonly Option<bool> _override = new("--override-protection")
    {
        Description = "Delete them even if the topic is protected; needs the permission to lift its protections",
    };

    public DeleteRecordsCommand()
        : base("delete-records", "Permanently delete a partition's records before an offset or time")
    {
        Arguments.Add(_partition);
        Options.AddAll(_before, _override, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string topic, int index) = PartitionName.Parse(parsed.GetRequiredValue(_partition));
        StartPosition position = PositionText.Parse("--before", parsed.GetRequiredValue(_before));
        var partition = new TopicPartition(topic, index);
        bool overrides = parsed.GetValue(_override);
        Offset? before = position == StartPosition.Latest
            ? null
            : (await client.Partitions.ListOffsetsAsync([partition], position, token: token))[partition];
        Intent intent = new(
            $"delete the records of {topic}/{index} before {(before is null ? "its end" : $"offset {before}")}",
            check => ValidateAsync(check, client, partition, before, token))
        {
            Change = PurgeOf(topic, overrides),
        };
        if (await StopsAtAsync(intent))
            return null;

        Offset start = await DeleteAsync(client, partition, before, overrides, token);
        return new(
            new JsonObject { ["topic"] = topic, ["partition"] = index, ["logStart"] = start.Value },
            $"{topic}/{index} now starts at offset {start}");
    }

    private static ProposedChange PurgeOf(string topic, bool overrides) =>
        new(overrides ? ProposedChange.PurgeProtected : ProposedChange.Purge, ProposedChange.Topic, topic);

    private static async Task<Offset> DeleteAsync(
        BrokerClient client, TopicPartition partition, Offset? before, bool overrides, CancellationToken token)
    {
        try
        {
            return await client.AdminClient.DeleteRecordsAsync(partition, before, overrides, token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.PolicyViolation)
        {
            // The response has no message. Apache Kafka gives this code for a compacted topic.
            if (await ReviewAsync(overrides) is not { Refusal: { } refusal })
                throw;
            if (!overrides && await ReviewAsync(withOverride: true) is { Refusal: null })
                refusal += " To delete only these records and keep the protection, add --override-protection.";
            throw new RequestException(e.Code, "cannot delete records", refusal);
        }

        // A broker of 1.4.0 knows no override.
        async Task<ChangeReview?> ReviewAsync(bool withOverride) =>
            (await ChangeReviews.TryReviewAsync(client, [PurgeOf(partition.Topic, withOverride)], token)
                .OrNullAsync(ErrorCode.InvalidRequest))?[0];
    }

    private static async Task ValidateAsync(
        Preflight check, BrokerClient client, TopicPartition partition, Offset? before, CancellationToken token)
    {
        await check.RequireTopicAsync(partition.Topic, AclOperation.Delete, partition.Partition);
        (long start, long end) = (await FindAsync(StartPosition.Earliest), await FindAsync(StartPosition.Latest));
        Preflight.Require(!(before?.Value > end), ErrorCode.OffsetOutOfRange, $"the partition ends at offset {end}");
        var gaps = await client.AdminClient.FindGapsAsync([partition.Topic], token);
        long count = gaps.GetValueOrDefault(partition, OffsetGaps.None).Distance(start, before?.Value ?? end);
        check.Discard($"{CountText.Of(count, "record")} from offset {start}");

        async Task<long> FindAsync(StartPosition position) =>
            (await client.Partitions.ListOffsetsAsync([partition], position, token: token))[partition].Value;
    }
}
