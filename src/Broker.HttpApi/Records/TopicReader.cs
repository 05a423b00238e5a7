using System.Diagnostics;
using Broker.Client;
using Broker.Client.Consuming;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.HttpApi.Records;

/// <summary>Reads pages of records from a cursor, following leaders as they move.</summary>
internal sealed class TopicReader(
    ApiCall call, string topic, ReadCursor cursor, PayloadEncoding encoding, Isolation isolation)
{
    /// <summary>A page ends with the record that reaches this size.</summary>
    public const int PageBytes = 1 << 20;

    /// <summary>How long a read waits for an election, even if it does not wait for records.</summary>
    public static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A silent leader is noticed only after its long poll should have ended.</summary>
    public static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(1);

    private readonly LeaderRequests _leaders = new(call.Client, topic, call.Token);
    private readonly List<int> _unavailable = [];
    private List<RecordInfo> _records = [];
    private long _bytes;
    private bool _isCaughtUp;
    private bool _hasAdvanced;

    public async Task<RecordPage> ReadAsync(int limit, TimeSpan wait)
    {
        (_records, _bytes) = ([], 0);
        long start = Stopwatch.GetTimestamp();
        for (TimeSpan poll = TimeSpan.Zero; ;)
        {
            await FetchAsync(limit, poll);
            if (_unavailable.Count > 0)
                await _leaders.RefreshAsync();
            TimeSpan elapsed = Stopwatch.GetElapsedTime(start);
            bool isIncomplete = _unavailable.Count > 0 || (_hasAdvanced && !_isCaughtUp);
            if (_records.Count > 0 || (elapsed >= wait && (!isIncomplete || elapsed >= wait + FailoverTimeout)))
                break;
            poll = TimeSpan.FromTicks(Math.Clamp((wait - elapsed).Ticks, 0, MaxPoll.Ticks));
        }

        if (_unavailable.Count == cursor.Partitions.Count())
            throw ReadStart.NoLeader(new TopicPartition(topic, _unavailable[0]));
        call.Charge(ClientQuota.ConsumerByteRate, _bytes);
        return new RecordPage(_records, cursor.Encode(), _isCaughtUp, [.. _unavailable.Order()]);
    }

    private async Task FetchAsync(int limit, TimeSpan wait)
    {
        await FollowTopicAsync();
        int[] partitions = [.. cursor.Partitions];
        IGrouping<HostAndPort, int>[] leaders = _leaders.ByLeader(partitions);
        FetchResponse[] responses =
            await _leaders.PollAsync(leaders, led => CreateRequest(led, wait, PageBytes / leaders.Length), wait);
        var fetched = responses.SelectMany(response => response.Responses).SelectMany(each => each.Partitions)
            .ToDictionary(each => each.PartitionIndex);
        if (fetched.Values.Sum(each => (long)each.Records.Length) is > 0 and long bytes)
            await call.ReserveAsync(bytes);
        _unavailable.Clear();
        (_isCaughtUp, _hasAdvanced) = (true, false);
        foreach (int partition in partitions)
        {
            if (!fetched.TryGetValue(partition, out var data) || Retriable.Is(data.ErrorCode))
            {
                _unavailable.Add(partition);
                _isCaughtUp = false;
                continue;
            }

            if (data.ErrorCode != ErrorCode.None)
                throw await ExplainAsync(new TopicPartition(topic, partition), data.ErrorCode);
            if (!IsFull(limit) && data.Records.Memory is { IsEmpty: false } records)
                Take(partition, new(new Offset(cursor[partition]), records, data.AbortedTransactions), limit);
            long end = isolation == Isolation.ReadCommitted ? data.LastStableOffset : data.HighWatermark;
            _isCaughtUp &= cursor[partition] >= end;
        }
    }

    private async ValueTask FollowTopicAsync()
    {
        if (!call.Node.IsReady)
            throw ApiPipeline.NotReady();
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Read);
        if (image.Id != cursor.Topic)
        {
            throw new ProblemException(
                409, ErrorText.NameOf(ErrorCode.InconsistentTopicId),
                $"The cursor belongs to another topic, or '{topic}' was deleted and created again.",
                "Start again without the cursor.");
        }

        cursor.Extend(image.Partitions.Count);
        await call.Lease.TrackAsync(image, call.Token);
    }

    private FetchRequest CreateRequest(IEnumerable<int> partitions, TimeSpan wait, int maxBytes)
    {
        FetchRequest request = new()
        {
            MaxWaitMs = (int)Math.Ceiling(wait.TotalMilliseconds),
            MinBytes = 1,
            MaxBytes = maxBytes,
            IsolationLevel = (sbyte)isolation,
        };
        FetchRequest.FetchTopic entry = request.Topics.Add();
        (entry.Topic, entry.TopicId) = (topic, cursor.Topic);
        foreach (int each in partitions)
            entry.Partitions.Add(new() { Partition = each, FetchOffset = cursor[each], PartitionMaxBytes = maxBytes });
        return request;
    }

    private bool IsFull(int limit) => _records.Count >= limit || _bytes >= PageBytes;

    private void Take(int partition, FetchedBatches batches, int limit)
    {
        using (batches)
        {
            _hasAdvanced |= batches.NextOffset.Value > cursor[partition];
            cursor.ContinueAfter(partition);
            while (batches.TryRead(out FetchedRecord record))
            {
                if (IsFull(limit))
                {
                    cursor[partition] = record.Offset.Value;
                    return;
                }

                _bytes += RecordInfo.Reserve(call, record.View);
                _records.Add(RecordInfo.Of(partition, record, encoding));
            }

            cursor[partition] = batches.NextOffset.Value;
        }
    }

    private async Task<ProblemException> ExplainAsync(TopicPartition partition, ErrorCode code)
    {
        if (code != ErrorCode.OffsetOutOfRange)
            return KafkaErrors.Of(code, $"{partition}: {ErrorText.MessageFor(code)}");
        long start = (await ReadStart.LookUpAsync(call, [partition], StartPosition.Earliest))[0];
        long end = (await ReadStart.LookUpAsync(call, [partition], StartPosition.Latest))[0];
        return KafkaErrors.Of(
            code, $"Offset {cursor[partition.Partition]} is outside {partition}, whose range is {start} to {end}.");
    }
}

/// <param name="CaughtUp">Whether the cursor is at the end of every partition.</param>
/// <param name="Unavailable">Partitions without a reachable leader. The cursor keeps their positions.</param>
internal sealed record RecordPage(
    IReadOnlyList<RecordInfo> Records, string Cursor, bool CaughtUp, IReadOnlyList<int> Unavailable);
