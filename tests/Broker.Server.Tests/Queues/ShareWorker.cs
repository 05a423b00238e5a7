using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Queues;

/// <summary>One share session for partition 0 of a topic, on its own connection.</summary>
internal sealed class ShareWorker(KafkaClient connection, string group, string member, TopicId topic) : IDisposable
{
    public KafkaClient Connection => connection;

    public int Epoch { get; set; }

    public ShareFetchRequest NextFetch(int maxRecords = 500, int maxWaitMs = 0)
    {
        var request = new ShareFetchRequest { GroupId = group, MemberId = member, ShareSessionEpoch = Epoch++ };
        (request.MaxRecords, request.MaxWaitMs, request.Topics.Add().TopicId) = (maxRecords, maxWaitMs, topic);
        request.Topics[0].Partitions.Add();
        return request;
    }

    public async Task<ShareFetchResponse.PartitionData> FetchAsync(int maxRecords = 500, int maxWaitMs = 0)
    {
        ShareFetchResponse response = await connection.AskAsync(NextFetch(maxRecords, maxWaitMs), 1);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.Responses[0].Partitions[0];
    }

    /// <summary>Long-polls, so a missed wake-up fails the test.</summary>
    public async Task<List<Received>> ReceiveAsync(int count)
    {
        List<Received> received = [];
        while (received.Count < count)
            await FetchAtMostAsync(count - received.Count, received);
        return received;
    }

    /// <summary>One long poll in the record-limit mode.</summary>
    public async Task<ShareFetchResponse.PartitionData> FetchAtMostAsync(
        int count, List<Received> into, int maxBytes = int.MaxValue)
    {
        ShareFetchRequest request = NextFetch(count, int.MaxValue);
        (request.ShareAcquireMode, request.MaxBytes) = (1, maxBytes);
        ShareFetchResponse.PartitionData data = (await connection.AskAsync(request, 2)).Responses[0].Partitions[0];
        Assert.Equal(ErrorCode.None, data.ErrorCode);
        Decode(data, into);
        return data;
    }

    public Task<ErrorCode> AcknowledgeAsync(long first, long last, params AcknowledgeType[] types) =>
        AcknowledgeInAsync(0, first, last, types);

    public async Task<ErrorCode> AcknowledgeInAsync(int index, long first, long last, params AcknowledgeType[] types)
    {
        var request = new ShareAcknowledgeRequest { GroupId = group, MemberId = member, ShareSessionEpoch = Epoch++ };
        (request.IsRenewAck, request.Topics.Add().TopicId) = (types.Contains(AcknowledgeType.Renew), topic);
        request.Topics[0].Partitions.Add().PartitionIndex = index;
        var batch = request.Topics[0].Partitions[0].AcknowledgementBatches.Add();
        (batch.FirstOffset, batch.LastOffset) = (first, last);
        batch.AcknowledgeTypes.AddRange(types.Select(type => (sbyte)type));
        ShareAcknowledgeResponse response = await connection.AskAsync(request, 2);
        return response.Responses is [var only] ? only.Partitions[0].ErrorCode : response.ErrorCode;
    }

    public void Dispose() => connection.Dispose();

    private static void Decode(ShareFetchResponse.PartitionData data, List<Received> into)
    {
        long expected = into.Count + data.AcquiredRecords.Sum(range => range.LastOffset - range.FirstOffset + 1);
        using var reader = new RecordBatchReader();
        for (var rest = data.Records.Memory; !rest.IsEmpty; rest = rest[(int)reader.Header.SizeInBytes..])
        {
            reader.Open(rest);
            Range covered = RecordBatchLayout.Attributes..(int)reader.Header.SizeInBytes;
            Assert.Equal(reader.Header.Crc, Crc32C.Compute(rest.Span[covered]));
            while (reader.TryRead(out RecordView record))
            {
                long at = reader.Header.BaseOffset.Value + record.OffsetDelta;
                Dictionary<string, string> headers = [];
                foreach (RecordHeaderView header in record.Headers)
                    headers.Add(Encoding.UTF8.GetString(header.Key), Encoding.UTF8.GetString(header.Value));
                var range = data.AcquiredRecords.FirstOrDefault(one => one.FirstOffset <= at && at <= one.LastOffset);
                if (range is not null)
                    into.Add(new Received(at, range.DeliveryCount, Encoding.UTF8.GetString(record.Value), headers));
            }
        }

        Assert.Equal(expected, into.Count);
    }

    public sealed record Received(long Offset, int Count, string Value, Dictionary<string, string> Headers);
}
