using System.Runtime.InteropServices;
using Confluent.Kafka;
using Xunit;
using static Broker.Interop.Tests.Queues.Librdkafka;

namespace Broker.Interop.Tests.Queues;

/// <summary>A librdkafka share consumer of one topic, in the group of the same name. Calls block.</summary>
internal sealed unsafe class ShareConsumer : IDisposable
{
    public const int Accept = 1;
    public const int Release = 2;
    public const int Reject = 3;

    private const int ErrorLength = 512;

    private readonly nint _handle;
    private readonly string _topic;

    public ShareConsumer(string bootstrap, string topic, string mode = "explicit", int maxRecords = 500)
    {
        _topic = topic;
        sbyte* error = stackalloc sbyte[ErrorLength];
        nint config = ConfNew();
        (string, string)[] settings =
        [
            ("bootstrap.servers", bootstrap), ("group.id", topic), ("share.acknowledgement.mode", mode),
            ("max.poll.records", $"{maxRecords}"), ("fetch.wait.max.ms", "100"), ("log_level", "0"),
        ];
        foreach ((string name, string value) in settings)
            Assert.True(ConfSet(config, name, value, error, ErrorLength) == 0, $"librdkafka rejects {name}={value}");
        _handle = ShareConsumerNew(config, error, ErrorLength);
        if (_handle == 0)
            Assert.Fail(new string(error));

        PartitionList* topics = TopicPartitionListNew(1);
        TopicPartitionListAdd(topics, topic, -1);
        Assert.Equal(0, ShareSubscribe(_handle, topics));
        TopicPartitionListDestroy(topics);
    }

    /// <summary>The errors that polls have returned.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Polls until there are records.</summary>
    public List<Delivery> Receive()
    {
        long deadline = Environment.TickCount64 + 60_000;
        List<Delivery> records = [];
        while (records.Count == 0)
        {
            Assert.True(Environment.TickCount64 < deadline, $"No record arrived. {Errors.LastOrDefault()}");
            if (TakeError(SharePoll(_handle, 100, out nint messages)) is { } error)
                Errors.Add(error);
            if (messages == 0)
                continue;

            for (nint i = 0; i < MessagesCount(messages); i++)
            {
                Message* message = MessagesGet(messages, i);
                Assert.Equal(0, message->Error);
                string value = Marshal.PtrToStringUTF8(message->Value, (int)message->ValueLength);
                records.Add(new(message->Partition, message->Offset, value, MessageDeliveryCount(message)));
            }

            MessagesDestroy(messages);
        }

        return records;
    }

    /// <summary>Acknowledges the records, waits for the broker, and returns the first error.</summary>
    public ErrorCode Commit(int type, params IEnumerable<Delivery> records)
    {
        foreach (Delivery record in records)
            Assert.Equal(0, ShareAcknowledgeOffset(_handle, _topic, record.Partition, record.Offset, type));
        Assert.Null(TakeError(ShareCommitSync(_handle, 30_000, out PartitionList* list)));
        Assert.True(list is not null, "Nothing was committed.");
        PartitionResult[] results = new Span<PartitionResult>((void*)list->Elements, list->Count).ToArray();
        TopicPartitionListDestroy(list);
        return (ErrorCode)Array.Find(results, result => result.Error != 0).Error;
    }

    public void Dispose()
    {
        TakeError(ShareConsumerClose(_handle));
        TakeError(ShareDestroy(_handle));
    }

    private static string? TakeError(nint error)
    {
        if (error == 0)
            return null;
        string? text = Marshal.PtrToStringUTF8(ErrorString(error));
        ErrorDestroy(error);
        return text;
    }

    public sealed record Delivery(int Partition, long Offset, string Value, int Count);
}
