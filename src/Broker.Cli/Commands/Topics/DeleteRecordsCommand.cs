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

    public DeleteRecordsCommand()
        : base("delete-records", "Permanently delete a partition's records before an offset or time")
    {
        Arguments.Add(_partition);
        Options.Add(_before);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string topic, int index) = PartitionName.Parse(parsed.GetRequiredValue(_partition));
        StartPosition position = PositionText.Parse("--before", parsed.GetRequiredValue(_before));
        var partition = new TopicPartition(topic, index);
        Offset? before = position == StartPosition.Latest
            ? null
            : (await client.Partitions.ListOffsetsAsync([partition], position, token: token))[partition];
        Intent intent = new(
            $"delete the records of {topic}/{index} before {(before is null ? "its end" : $"offset {before}")}",
            check => ValidateAsync(check, client, partition, before, token))
        {
            Change = new(ProposedChange.Purge, ProposedChange.Topic, topic),
        };
        if (await StopsAtAsync(intent))
            return null;

        Offset start = await DeleteAsync(client, partition, before, token);
        return new(
            new JsonObject { ["topic"] = topic, ["partition"] = index, ["logStart"] = start.Value },
            $"{topic}/{index} now starts at offset {start}");
    }

    private static async Task<Offset> DeleteAsync(
        BrokerClient client, TopicPartition partition, Offset? before, CancellationToken token)
    {
        try
        {
            return await client.Admin.DeleteRecordsAsync(partition, before, token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.PolicyViolation)
        {
            // The response has no message. Apache Kafka gives this code for a compacted topic.
            ProposedChange purge = new(ProposedChange.Purge, ProposedChange.Topic, partition.Topic);
            if (await ChangeReviews.TryReviewAsync(client, [purge], token) is [{ Refusal: { } refusal }])
                throw new RequestException(e.Code, "cannot delete records", refusal);
            throw;
        }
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
