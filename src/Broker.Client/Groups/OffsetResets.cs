using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Groups;

/// <summary>
/// Plans where a group without members goes on, and commits that as somebody who is no member. Any thread.
/// </summary>
internal sealed class OffsetResets(AdminClient admin, CoordinatorCalls coordinators, LogBounds bounds)
{
    public async Task<IReadOnlyList<OffsetReset>> PlanAsync(
        GroupDescription group, string topic, StartPosition to, CancellationToken token)
    {
        string failed = $"offsets of group '{group.Id}' can't be reset";
        if (group.Members.Count > 0)
        {
            throw new RequestException(ErrorCode.NonEmptyGroup, failed, Remedy.ForMembers);
        }

        TopicDescription found = await admin.DescribeTopicAsync(topic, token).ConfigureAwait(false);
        TopicPartition[] partitions =
            [.. found.Partitions.Select(partition => new TopicPartition(topic, partition.Index))];
        IReadOnlyDictionary<TopicPartition, Offset> starts =
            await bounds.FindAsync(partitions, StartPosition.Earliest, token).ConfigureAwait(false);
        IReadOnlyDictionary<TopicPartition, Offset> ends =
            await bounds.FindAsync(partitions, StartPosition.Latest, token).ConfigureAwait(false);

        // After the ends, so that a record written in between is not skipped.
        IReadOnlyDictionary<TopicPartition, Offset>? byTime = to is { Offset: null, Timestamp: >= 0 }
            ? await bounds.FindAsync(partitions, to, token).ConfigureAwait(false)
            : null;
        Dictionary<TopicPartition, Offset?> committed =
            group.Progress.ToDictionary(each => each.Partition, each => each.Committed);
        List<OffsetReset> resets = [];
        foreach (TopicPartition partition in partitions)
        {
            if (!starts.TryGetValue(partition, out Offset start) || !ends.TryGetValue(partition, out Offset end)
                || byTime?.ContainsKey(partition) == false)
            {
                throw new RequestException(
                    ErrorCode.LeaderNotAvailable, failed, $"{topic}/{partition.Partition} has no leader at the moment");
            }

            Offset target = byTime?[partition] is { Value: >= 0 } first ? first : OffsetReset.Target(to, start, end);
            resets.Add(new OffsetReset(partition, committed.GetValueOrDefault(partition), target));
        }

        return resets;
    }

    public async Task CommitAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token)
    {
        if (resets.Count == 0)
        {
            return;
        }

        OffsetCommitRequest request = new() { GroupId = group, IsReset = true };
        foreach (IGrouping<string, OffsetReset> topic in resets.GroupBy(reset => reset.Partition.Topic))
        {
            OffsetCommitRequest.OffsetCommitRequestTopic named = request.Topics.Add();
            named.Name = topic.Key;
            foreach (OffsetReset reset in topic)
            {
                OffsetCommitRequest.OffsetCommitRequestPartition partition = named.Partitions.Add();
                partition.PartitionIndex = reset.Partition.Partition;
                partition.CommittedOffset = reset.To.Value;
                partition.CommittedMetadata = "";
            }
        }

        CoordinatorAnswer<OffsetCommitResponse> answer = await coordinators
            .AskAsync(group, request, FirstError, token)
            .ConfigureAwait(false);
        string failed = CoordinatorCalls.Passes(answer.Error) && answer.IsUncertain
            ? $"offsets of group '{group}' may or may not have been reset"
            : $"offsets of group '{group}' were not reset";

        // Only members may commit while there are any.
        if (answer.Error is ErrorCode.UnknownMemberId)
        {
            throw new RequestException(ErrorCode.NonEmptyGroup, failed, Remedy.ForMembers);
        }

        answer.OrThrow(failed);
    }

    private static ErrorCode FirstError(OffsetCommitResponse response) => response
        .Topics.SelectMany(topic => topic.Partitions)
        .Select(partition => partition.ErrorCode)
        .FirstOrDefault(error => error != ErrorCode.None);
}
