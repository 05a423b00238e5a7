using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Client.Membership;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Workflows.Migration.Records;

namespace Broker.Workflows.Migration.Groups;

/// <summary>One group's offsets in the source, and what becomes of them in the target.</summary>
internal sealed class GroupMove(GroupListing listing)
{
    public GroupListing Listing => listing;

    public bool IsShare => listing.ProtocolType == GroupPositions.Share;

    public GroupPosition[] Positions { get; set; } = [];

    public List<MovedOffset> Offsets { get; } = [];

    /// <summary>Why its offsets cannot be set.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Why its offsets would not be exact.</summary>
    public List<string> Inexact { get; } = [];

    public List<string> Notes { get; } = [];

    public bool IsSet { get; private set; }

    public bool IsExact => Errors is [] && Inexact is [];

    /// <summary>
    /// The SDK's metadata lists later records that are already processed, which need translating too.
    /// </summary>
    public static IEnumerable<long> OffsetsIn(GroupPosition position) =>
        CommitMetadata.Parse(position.Metadata, new(position.Offset)).Completed
            .SelectMany(each => new[] { each, each + 1 }).Append(position.Offset);

    public void Translate(GroupPosition position, Func<long, Translated> translate)
    {
        Translated found = translate(position.Offset);
        Report(position.Partition, found);
        if (position.Problem is not null)
            Inexact.Add($"{position.Partition}: {position.Problem}");
        if (found.Offset is not { } offset)
            return;

        if (IsShare && listing.Id == position.Partition.Topic && QueueImage.SenderByName(listing.Id) is not null
            && offset > 0)
        {
            Inexact.Add($"{position.Partition}: a redrive would repeat the dead letters that it has handled; "
                + $"delete those in the target with `broker topic delete-records --before {offset}`");
        }

        // A redrive's metadata has offsets of the source. Without it, the group counts as reset.
        string metadata = listing.Id.EndsWith(".redrive", StringComparison.Ordinal) ? "" : position.Metadata;
        if (CommitMetadata.Parse(metadata, new(position.Offset)) is not (null, []) and var sdk)
        {
            long[] completed =
            [
                .. sdk.Completed.Select(translate).Where(each => each is { IsSameRecord: true, Problem: null })
                    .Select(each => each.Offset!.Value),
            ];
            metadata = (sdk with { Completed = completed }).Format(new(offset));
            if (CommitMetadata.Parse(metadata, new(offset)).Completed.Length < completed.Length
                || sdk.Completed.Any(each => translate(each + 1).Problem is not null))
            {
                Inexact.Add($"{position.Partition}: records that it processed out of order would be delivered again");
            }
        }

        Offsets.Add(
            new(position.Partition, position.Offset, offset, metadata) { SkipsUnmatched = found.SkipsUnmatched });
    }

    /// <summary>Runs a step, and adds its failure to the errors.</summary>
    public async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException)
        {
            Errors.Add(e.Message);
        }
    }

    public async Task CommitAsync(BrokerClient target, CancellationToken token)
    {
        if (IsShare)
        {
            await target.Queues.ResetAsync(
                listing.Id, [.. Offsets.Select(at => new OffsetReset(at.Partition, null, new(at.Target)))], token);
        }
        else
        {
            IResponse response = await target.SendToCoordinatorAsync(listing.Id, ToRequest(), token);
            response.ForEachError(code =>
            {
                if (code != ErrorCode.None)
                    throw new RequestException(code, "the target refused some or all of its offsets");
            });
        }

        IsSet = true;
    }

    private void Report(TopicPartition partition, Translated found)
    {
        if (found.Problem is not null)
            (found.Offset is null ? Errors : Inexact).Add($"{partition}: {found.Problem}");
        if (found.Note is not null)
            Notes.Add($"{partition}: {found.Note}");
    }

    // The source's leader epochs mean nothing in the target, so none is committed.
    private OffsetCommitRequest ToRequest()
    {
        OffsetCommitRequest request = new() { GroupId = listing.Id, IsReset = true };
        foreach (var offsets in Offsets.GroupBy(each => each.Partition.Topic))
        {
            var topic = request.Topics.Add();
            topic.Name = offsets.Key;
            foreach ((TopicPartition at, _, long offset, string text) in offsets)
            {
                var entry = topic.Partitions.Add();
                (entry.PartitionIndex, entry.CommittedOffset, entry.CommittedMetadata) = (at.Partition, offset, text);
            }
        }

        return request;
    }
}

internal sealed record MovedOffset(TopicPartition Partition, long Source, long Target, string Metadata)
{
    /// <inheritdoc cref="Translated.SkipsUnmatched"/>
    public bool SkipsUnmatched { get; init; }
}
