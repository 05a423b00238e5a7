using Broker.Client;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Records;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Security;

namespace Broker.HttpApi.Queues;

/// <summary>Kafka's acknowledgement types, with their numbers.</summary>
internal enum Outcome
{
    Accept = 1,
    Release = 2,
    Reject = 3,
    Renew = 4,
}

/// <summary>Sends acknowledgements to the leaders. It does not retry, because locks end with a leader's term.</summary>
internal sealed class QueueAcknowledger(ApiCall call, string group, Outcome outcome)
{
    public async Task AcknowledgeAsync(Receipt[] receipts)
    {
        Dictionary<Receipt, (ErrorCode Code, string? Message)> outcomes = await SendAsync(receipts);
        int first = Array.FindIndex(receipts, receipt => outcomes[receipt].Code != ErrorCode.None);
        if (first < 0)
            return;
        (ErrorCode code, string? message) = outcomes[receipts[first]];
        throw KafkaErrors.Of(
            code, $"receipts[{first}]: {message ?? ErrorText.MessageFor(code)}",
            [.. receipts.Select(receipt => ResultOf(receipt, outcomes[receipt].Code))]);
    }

    /// <summary>The receipts of one receive in one partition succeed or fail together.</summary>
    public async Task<Dictionary<Receipt, (ErrorCode Code, string? Message)>> SendAsync(IReadOnlyList<Receipt> receipts)
    {
        ClusterImage image = call.Services.Cluster.Image;
        await call.Client.MetadataCache.RefreshAsync(
            receipts.Select(receipt => image.FindTopic(receipt.Topic)?.Name).OfType<string>(), call.Token);
        Receipt[][] sets =
        [
            .. receipts.Distinct().OrderBy(each => each.Offset)
                .GroupBy(each => (each.Topic, each.Partition, each.Member), (_, set) => set.ToArray()),
        ];
        var results = await Task.WhenAll(sets.Select(set => SendAsync(image.FindTopic(set[0].Topic), set)));
        return sets.SelectMany((set, index) => set.Select(receipt => (receipt, results[index]))).ToDictionary();
    }

    private static ItemResult ResultOf(Receipt receipt, ErrorCode code) => code == ErrorCode.None
        ? new(ItemResult.Succeeded, receipt.Partition, receipt.Offset, null)
        : new(
            Retriable.Is(code) ? ItemResult.Unknown : ItemResult.Failed, receipt.Partition, receipt.Offset,
            ErrorText.NameOf(code));

    private async Task<(ErrorCode, string?)> SendAsync(TopicImage? topic, Receipt[] set)
    {
        if (topic is null || set[0].Partition >= topic.Partitions.Count)
            return (ErrorCode.InvalidRecordState, "The record's partition does not exist.");
        if (call.Services.Authorizer.Denial(call.Context, AclOperation.Read, Resource.Topic(topic.Name)) is { } denial)
            return denial;
        ShareAcknowledgeRequest request = new()
        {
            GroupId = group,
            MemberId = set[0].Member.ToString(),
            ShareSessionEpoch = 1,
            IsRenewAck = outcome == Outcome.Renew,
        };
        request.Topics.Add().TopicId = topic.Id;
        ShareAcknowledgeRequest.AcknowledgePartition partition = request.Topics[0].Partitions.Add();
        partition.PartitionIndex = set[0].Partition;
        foreach (long offset in set.Select(receipt => receipt.Offset))
        {
            partition.AcknowledgementBatches.Add(
                new() { FirstOffset = offset, LastOffset = offset, AcknowledgeTypes = { (sbyte)outcome } });
        }

        var leaders = new LeaderRequests(call.Client, topic.Name, call.Token);
        return await leaders.PollAsync(leaders.ByLeader([set[0].Partition]), _ => request, TimeSpan.Zero) switch
        {
            [{ Responses: [{ Partitions: [var result] }] }] => (result.ErrorCode, result.ErrorMessage),
            [{ ErrorCode: not ErrorCode.None } refused] => (refused.ErrorCode, refused.ErrorMessage),
            _ => (ErrorCode.LeaderNotAvailable, "The partition has no reachable leader."),
        };
    }
}
