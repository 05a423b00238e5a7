using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Broker.Client;
using Broker.Client.Consuming;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Records;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.HttpApi.Queues;

/// <summary>One receive request. It acquires at most its limit: a surplus would use up delivery attempts.</summary>
internal sealed class QueueReceiver(ApiCall call, string group, string topic, int limit, PayloadEncoding encoding)
{
    private const sbyte RecordLimitMode = 1;

    /// <summary>Only highly compressed batches reach this. Their remaining records are released.</summary>
    private const int MaxDecodedBytes = 16 * TopicReader.PageBytes;

    /// <summary>The wait at each leader in turn, when the limit is too small to divide among all.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(100);

    private readonly LeaderRequests _leaders = new(call.Client, topic, call.Token);
    private readonly Guid _member = Guid.NewGuid();
    private readonly List<QueueRecord> _records = [];
    private readonly List<Receipt> _surplus = [];
    private readonly HashSet<int> _reached = [];
    private ProblemException? _failure;
    private TopicId _topicId;
    private long _bytes;
    private int _lockMs;

    private bool IsFull => _records.Count >= limit || _bytes >= TopicReader.PageBytes;

    public async Task<ReceiveResult> ReceiveAsync(TimeSpan wait)
    {
        long start = Stopwatch.GetTimestamp();
        while (_records.Count == 0)
        {
            bool isComplete = await PollAsync(wait - Stopwatch.GetElapsedTime(start));
            if (_records.Count == 0 && _failure is not null)
                throw _failure;
            if (!isComplete)
                await _leaders.RefreshAsync();
            if (Stopwatch.GetElapsedTime(start) >= (isComplete ? wait : wait + TopicReader.FailoverTimeout))
                break;
        }

        if (_reached.Count == 0)
            throw KafkaErrors.Of(ErrorCode.LeaderNotAvailable, $"No partition of '{topic}' has a reachable leader.");
        if (_surplus.Count > 0)
            await new QueueAcknowledger(call, group, Outcome.Release).SendAsync(_surplus);
        call.Charge(ClientQuota.ConsumerByteRate, _bytes);
        return new ReceiveResult(_records, _lockMs);
    }

    /// <summary>Returns false if a partition was unavailable.</summary>
    private async Task<bool> PollAsync(TimeSpan wait)
    {
        if (!call.Node.IsReady)
            throw ApiPipeline.NotReady();
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Read);
        await call.Lease.TrackAsync(image, call.Token);

        // Before acquiring: a refusal afterwards would leave records locked.
        await call.ReserveAsync(0);
        _topicId = image.Id;
        _reached.Clear();
        IGrouping<HostAndPort, int>[] leaders = _leaders.ByLeader(Enumerable.Range(0, image.Partitions.Count));
        Random.Shared.Shuffle(leaders);
        int expected = image.Partitions.Count;
        foreach (IGrouping<HostAndPort, int> leader in leaders)
        {
            if (IsFull)
                expected -= leader.Count();
            else
                await AcquireAsync([leader], TimeSpan.Zero);
        }

        bool isComplete = _reached.Count == expected;
        if (isComplete && _records.Count == 0 && wait > TimeSpan.Zero)
        {
            TimeSpan longest = limit < leaders.Length ? Turn : TopicReader.MaxPoll;
            await AcquireAsync([.. leaders.Take(limit)], wait < longest ? wait : longest);
        }

        return isComplete;
    }

    private async Task AcquireAsync(IGrouping<HostAndPort, int>[] leaders, TimeSpan wait)
    {
        foreach (var response in await _leaders.PollAsync(leaders, led => Request(led, leaders.Length, wait), wait))
        {
            if (Succeeded(response.ErrorCode, response.ErrorMessage))
                _lockMs = response.AcquisitionLockTimeoutMs;
            foreach (ShareFetchResponse.PartitionData data in response.Responses.SelectMany(each => each.Partitions))
            {
                if (Succeeded(data.ErrorCode, data.ErrorMessage))
                    Take(data);
            }
        }
    }

    private bool Succeeded(ErrorCode code, string? message)
    {
        if (code != ErrorCode.None && !Retriable.Is(code))
            _failure ??= KafkaErrors.Of(code, message);
        return code == ErrorCode.None;
    }

    private ShareFetchRequest Request(IEnumerable<int> partitions, int leaders, TimeSpan wait)
    {
        ShareFetchRequest request = new()
        {
            GroupId = group,
            MemberId = _member.ToString(),
            MaxWaitMs = (int)Math.Ceiling(wait.TotalMilliseconds),
            MaxBytes = (int)(TopicReader.PageBytes - _bytes) / leaders,
            MaxRecords = (limit - _records.Count) / leaders,
            BatchSize = limit,
            ShareAcquireMode = RecordLimitMode,
        };
        ShareFetchRequest.FetchTopic entry = request.Topics.Add();
        entry.TopicId = _topicId;
        foreach (int partition in partitions)
            entry.Partitions.Add().PartitionIndex = partition;
        return request;
    }

    private void Take(ShareFetchResponse.PartitionData data)
    {
        _reached.Add(data.PartitionIndex);
        if (data.AcquiredRecords.Count == 0)
            return;
        Dictionary<long, int> acquired = [];
        foreach (ShareFetchResponse.AcquiredRange range in data.AcquiredRecords)
        {
            for (long offset = range.FirstOffset; offset <= range.LastOffset; offset++)
                acquired[offset] = range.DeliveryCount;
        }

        using var batches = new FetchedBatches(Offset.Zero, data.Records.Memory);
        while (acquired.Count > 0 && batches.TryRead(out FetchedRecord record))
        {
            if (!acquired.Remove(record.Offset.Value, out int deliveries))
                continue;
            var receipt = new Receipt(_topicId, data.PartitionIndex, record.Offset.Value, _member);
            if (_bytes >= MaxDecodedBytes)
            {
                _surplus.Add(receipt);
                continue;
            }

            _bytes += RecordInfo.Reserve(call, record.View);
            _records.Add(new(RecordInfo.Of(data.PartitionIndex, record, encoding), receipt.ToString(), deliveries));
        }
    }
}

internal sealed record ReceiveResult(IReadOnlyList<QueueRecord> Records, int LockDurationMs);

internal sealed record QueueRecord : RecordInfo
{
    [SetsRequiredMembers]
    public QueueRecord(RecordInfo record, string receipt, int deliveryCount)
        : base(record) => (Receipt, DeliveryCount) = (receipt, deliveryCount);

    public string Receipt { get; }

    public int DeliveryCount { get; }
}
