using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Queues.Routing;

/// <summary>Sends a caller's acknowledgements to the leaders, as one call per partition and holder.</summary>
/// <param name="retriesSingly">Whether a call that fails for a lost lock is repeated for each record.</param>
internal sealed class Acknowledger(LeaderCalls leaders, CallerAccess access, bool retriesSingly)
{
    public static Acknowledgement Of(long first, long last, Settlement settlement) => settlement == Settlement.Return
        ? new(first, last, AcknowledgeType.Release) { IsUnread = true }
        : new(first, last, (AcknowledgeType)settlement);

    /// <summary>Sends all calls before it first yields.</summary>
    public async Task<RouteError?[]> SendAsync(
        string group, IReadOnlyList<Receipt> receipts, Settlement settlement, TransactionClaim? transaction = null)
    {
        var errors = new RouteError?[receipts.Count];
        var sets = Enumerable.Range(0, errors.Length)
            .GroupBy(index => receipts[index] with { Offset = 0, Error = null });
        RouteError? denial = access.AuthorizeGroup(AclOperation.Read, group);
        await Waiting.AllAsync(sets.Select(set => SendSetAsync([.. set])));
        return errors;

        async Task SendSetAsync(int[] set)
        {
            List<Acknowledgement> ranges = RangesOf(set.Select(index => receipts[index]), settlement);
            RouteError? error = denial ?? await CallAsync(group, receipts[set[0]], ranges, transaction);

            // The leader applies all of a call or nothing. A lock that was lost must not leave the others in place.
            if (error is { Code: ErrorCode.InvalidRecordState or ErrorCode.InvalidRequest } && set.Length > 1
                && retriesSingly && denial is null)
            {
                await Waiting.AllAsync(set.Select(index => SendSetAsync([index])));
                foreach (int index in set.Where(index => error.MayHaveSucceeded && errors[index] is not null))
                    errors[index] = errors[index]! with { MayHaveSucceeded = true };
                return;
            }

            Array.ForEach(set, index => errors[index] = error);
        }
    }

    /// <summary>Joins consecutive offsets. Only the offsets and errors of the receipts count.</summary>
    public static List<Acknowledgement> RangesOf(IEnumerable<Receipt> receipts, Settlement settlement)
    {
        List<Acknowledgement> ranges = [];
        foreach (Receipt receipt in receipts.OrderBy(static each => each.Offset))
        {
            (long offset, string? error) = (receipt.Offset, WorkerError.Truncate(receipt.Error));
            if (ranges is [.., var last] && (offset == last.Last || (offset - 1 == last.Last && error == last.Error)))
                ranges[^1] = last with { Last = offset };
            else
                ranges.Add(Of(offset, offset, settlement) with { Error = error });
        }

        return ranges;
    }

    private async Task<RouteError?> CallAsync(
        string group, Receipt first, List<Acknowledgement> ranges, TransactionClaim? transaction)
    {
        TopicImage? topic = leaders.Cluster.Image.FindTopic(first.Topic);
        if (first.Owner is null && !(first.Partition < topic?.Partitions.Count))
            return new(ErrorCode.InvalidRecordState, "The record's partition does not exist.");
        if (topic is not null && access.Authorize(AclOperation.Read, Resource.Topic(topic.Name)) is { } denial)
            return denial;

        ReadPosition[] partition = [new(first.Partition, 0)];
        AcknowledgeCall call = new(access.Authorized, first.Topic, partition, group, first.Holder, ranges, transaction)
        {
            Owner = first.Owner,
        };
        return (await leaders.RetryAsync(call, isRepeatable: transaction is null))[0].Failure;
    }
}
