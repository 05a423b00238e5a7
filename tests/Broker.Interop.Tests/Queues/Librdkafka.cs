using System.Runtime.InteropServices;
using Broker.Interop.Tests.Clients;

namespace Broker.Interop.Tests.Queues;

/// <summary>librdkafka's share consumer API, which Confluent.Kafka does not wrap.</summary>
internal static unsafe partial class Librdkafka
{
    private const string Library = "librdkafka";
    private const StringMarshalling Utf8 = StringMarshalling.Utf8;

    static Librdkafka() => NativeLibrary.SetDllImportResolver(
        typeof(Librdkafka).Assembly,
        (name, _, _) => name == Library ? NativeLibrary.Load(BundledLibrdkafka.Bundled) : 0);

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    public static partial nint ConfNew();

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_set", StringMarshalling = Utf8)]
    public static partial int ConfSet(nint config, string name, string value, sbyte* error, nint errorLength);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_string")]
    public static partial nint ErrorString(nint error);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_destroy")]
    public static partial void ErrorDestroy(nint error);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_new")]
    public static partial PartitionList* TopicPartitionListNew(int capacity);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_add", StringMarshalling = Utf8)]
    public static partial nint TopicPartitionListAdd(PartitionList* list, string topic, int partition);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_destroy")]
    public static partial void TopicPartitionListDestroy(PartitionList* list);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_count")]
    public static partial nint MessagesCount(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_get")]
    public static partial Message* MessagesGet(nint messages, nint index);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_destroy")]
    public static partial void MessagesDestroy(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_message_delivery_count")]
    public static partial short MessageDeliveryCount(Message* message);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_new")]
    public static partial nint ShareConsumerNew(nint config, sbyte* error, nint errorLength);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_subscribe")]
    public static partial int ShareSubscribe(nint consumer, PartitionList* topics);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_poll")]
    public static partial nint SharePoll(nint consumer, int timeoutMs, out nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_acknowledge_offset", StringMarshalling = Utf8)]
    public static partial int ShareAcknowledgeOffset(nint consumer, string topic, int partition, long offset, int type);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_commit_sync")]
    public static partial nint ShareCommitSync(nint consumer, int timeoutMs, out PartitionList* results);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_close")]
    public static partial nint ShareConsumerClose(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_destroy")]
    public static partial nint ShareDestroy(nint consumer);

    /// <summary>The leading fields of <c>rd_kafka_message_t</c>.</summary>
    public readonly record struct Message(
        int Error, nint Topic, int Partition, nint Value, nint ValueLength, nint Key, nint KeyLength, long Offset);

    /// <summary><c>rd_kafka_topic_partition_list_t</c>.</summary>
    public readonly record struct PartitionList(int Count, int Capacity, nint Elements);

    /// <summary><c>rd_kafka_topic_partition_t</c>.</summary>
    public readonly record struct PartitionResult(
        nint Topic, int Partition, long Offset, nint Metadata, nint MetadataSize, nint Opaque, int Error, nint Private);
}
