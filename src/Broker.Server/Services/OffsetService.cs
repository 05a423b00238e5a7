using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Groups;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Log;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Commits, fetches and deletes a group's offsets, on its coordinator. Thread-safe.</summary>
internal sealed class OffsetService(
    GroupFinder groups,
    PartitionFinder finder,
    OffsetOptions options,
    Authorizer authorizer,
    AuditLog audit,
    TimeProvider time)
{
    private readonly OffsetAudit _offsetAudit = new(audit);

    /// <summary>Commits the valid offsets with one append, and returns one result per offset, in order.</summary>
    /// <param name="transaction">If set, the offsets are pending until the transaction ends.</param>
    public async Task<ErrorCode[]> CommitAsync(
        CallContext call,
        string group,
        MemberClaim member,
        IReadOnlyList<OffsetToCommit> offsets,
        TransactionClaim? transaction = null,
        bool isReset = false)
    {
        if (transaction?.Id is { } id && authorizer.Denies(call, AclOperation.Write, Resource.TransactionalId(id)))
            return [.. offsets.Select(_ => ErrorCode.TransactionalIdAuthorizationFailed)];

        GroupCoordinator? coordinator =
            groups.Find(call, AclOperation.Read, group, out ErrorCode error, allowEmptyId: transaction is null);
        if (error == ErrorCode.GroupAuthorizationFailed)
            return [.. offsets.Select(_ => error)];

        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var results = new ErrorCode[offsets.Count];
        List<OffsetRecord> records = [];
        for (int i = 0; i < results.Length; i++)
        {
            (TopicRef wanted, int index, long offset, int epoch, string metadata) = offsets[i];
            results[i] = Check(call, wanted, index, out TopicImage? topic);
            if (results[i] == ErrorCode.None && metadata.Length > options.MaxMetadataLength)
                results[i] = ErrorCode.OffsetMetadataTooLarge;
            if (results[i] != ErrorCode.None)
                continue;
            CommittedOffset committed = new(offset, epoch, metadata, now) { TopicId = topic!.Id };
            records.Add(new(group, new(topic!.Name, index), committed));
        }

        if (coordinator is not null && results.Any(DependsOnGroup))
        {
            error = await (transaction is { } claim
                ? coordinator.CommitAsync(group, member, claim, records, call.Client)
                : coordinator.CommitAsync(group, member, records, call.Client));
            if (member.Generation < 0 && transaction is null)
                _offsetAudit.Committed(call, group, records, error, isReset);
        }

        return error == ErrorCode.None ? results : [.. results.Select(each => DependsOnGroup(each) ? error : each)];

        // A member that may not commit at all gets that error, not one about its metadata.
        bool DependsOnGroup(ErrorCode result) =>
            result == ErrorCode.None || (result == ErrorCode.OffsetMetadataTooLarge && transaction is null);
    }

    /// <summary>Linearizable.</summary>
    /// <param name="wanted">Null for the offsets of all visible topics.</param>
    /// <param name="requireStable">Reports an error for an offset that an open transaction may change.</param>
    public async Task<(ErrorCode Error, IReadOnlyList<GroupOffset> Offsets)> FetchAsync(
        CallContext call,
        string group,
        IReadOnlyList<TopicPartition>? wanted,
        bool requireStable,
        MemberClaim? member = null)
    {
        if (groups.Find(call, AclOperation.Describe, group, out ErrorCode error, allowEmptyId: true) is not { } found)
            return (error, []);

        (error, IReadOnlyList<FetchedOffset> offsets) = await found.FetchAsync(group, wanted, member);
        return (error, [.. offsets
            .Where(each => wanted is not null || !IsOfDeletedTopic(each))
            .Where(each => wanted is not null || authorizer.CanSeeTopic(call, each.Partition.Topic))
            .Select(ResultOf)]);

        GroupOffset ResultOf(FetchedOffset fetched)
        {
            if (authorizer.Denies(call, AclOperation.Describe, Resource.Topic(fetched.Partition.Topic)))
                return new(fetched.Partition, ErrorCode.TopicAuthorizationFailed);
            if (fetched.IsPending && requireStable)
                return new(fetched.Partition, ErrorCode.UnstableOffsetCommit);

            if (fetched.Offset is not { } offset || IsOfDeletedTopic(fetched))
                return new(fetched.Partition, ErrorCode.None);

            // Every tool would count the rest of a gap as lag. The committed epoch ended before the gap.
            long next = finder.Image.GapsOf(fetched.Partition).Skip(offset.Offset);
            int epoch = next == offset.Offset ? offset.LeaderEpoch : -1;
            return new(fetched.Partition, ErrorCode.None, next, epoch, offset.Metadata);
        }
    }

    /// <returns>An error of the whole call, or one result per partition, in order.</returns>
    public async Task<(ErrorCode Error, ErrorCode[] Results)> DeleteAsync(
        CallContext call, string group, IReadOnlyList<TopicPartition> partitions)
    {
        if (groups.Find(call, AclOperation.Delete, group, out ErrorCode error) is not { } coordinator)
            return (error, []);

        ErrorCode[] results = [.. partitions.Select(each => Check(call, each.Topic, each.Partition, out _))];
        int[] valid = [.. Enumerable.Range(0, results.Length).Where(i => results[i] == ErrorCode.None)];
        (error, IReadOnlyList<ErrorCode> outcomes) =
            await coordinator.DeleteOffsetsAsync(group, [.. valid.Select(i => partitions[i])]);
        if (error != ErrorCode.None)
            return (error, []);

        foreach ((int i, ErrorCode outcome) in valid.Zip(outcomes))
        {
            results[i] = outcome;
            audit.Changed(call, "DeleteOffset", Resource.Group(group), outcome, partitions[i].ToString());
        }

        return (error, results);
    }

    // Deleting a topic removes its offsets, but misses commits in flight and groups that have no coordinator then.
    private bool IsOfDeletedTopic(FetchedOffset fetched) => fetched.Offset is { TopicId: { IsEmpty: false } id }
        && finder.Image.FindTopic(fetched.Partition.Topic) is { } current && current.Id != id;

    private ErrorCode Check(in CallContext call, TopicRef wanted, int index, out TopicImage? topic)
    {
        ErrorCode error = finder.FindTopic(call, AclOperation.Read, wanted, out topic);
        return topic is null || (uint)index < (uint)topic.Partitions.Count ? error : ErrorCode.UnknownTopicOrPartition;
    }
}

internal readonly record struct OffsetToCommit(TopicRef Topic, int Index, long Offset, int Epoch, string Metadata);

/// <param name="Offset">-1 if the group has none.</param>
internal readonly record struct GroupOffset(
    TopicPartition Partition, ErrorCode Error, long Offset = -1, int Epoch = -1, string Metadata = "");
