using static Broker.Chaos.Programs.Traces.ClientLibrary;

namespace Broker.Chaos.Programs.Traces;

/// <summary>
/// The settings and calls with which each client applies a fix. A method returns null if it knows none for a client.
/// </summary>
internal static class ClientAdvice
{
    public static string? CommitLate(ProgramClients clients) => clients.Reader switch
    {
        Sdk when clients.ReadsShares => "With the .NET SDK, await the work before you call Accept or AcceptAsync, and "
            + "before a handler returns, which accepts the job.",
        _ when clients.ReadsShares => null,
        Sdk => "With the .NET SDK, a record counts as processed when its handler returns or its loop continues, so "
            + "await the work and SendAsync or FlushAsync before that. To hand records to other tasks, set "
            + "AutoStoreOffsets = false and call StoreOffset afterwards. Call CommitAsync last.",
        Librdkafka => "With librdkafka, set enable.auto.offset.store=false and store each offset afterwards, or set "
            + "enable.auto.commit=false and commit afterwards.",
        Java => "With the Java client, set enable.auto.commit=false, and call commitSync() afterwards.",
        KafkaPython => "With kafka-python, pass enable_auto_commit=False, and call commit() afterwards.",
        Aiokafka => "With aiokafka, pass enable_auto_commit=False, and await commit() afterwards.",
        FranzGo => "With franz-go, pass kgo.DisableAutoCommit(), and call CommitRecords afterwards.",
        Sarama => "With Sarama, call MarkMessage only afterwards.",
        Celery => "With Celery, set task_acks_late=True and task_reject_on_worker_lost=True.",
        Pika => "With Pika, pass auto_ack=False, and call basic_ack afterwards.",
        Amqp091 => "With AMQP 0-9-1, consume without no-ack, and send basic.ack afterwards.",
        Amqp10 => "With AMQP 1.0, receive unsettled deliveries, and accept each afterwards.",
        Http => "Over HTTP, send the receipt to /queues/ID/acknowledge only afterwards.",
        _ => null,
    };

    public static string? StartEarliest(ProgramClients clients) => clients.Reader switch
    {
        _ when clients.ReadsShares => "Set the share group's config share.auto.offset.reset=earliest.",
        Sdk => "With the .NET SDK, remove OffsetReset = Latest and StartPosition.Latest.",
        Librdkafka => "With librdkafka, set auto.offset.reset=earliest.",
        Java => "With the Java client, set auto.offset.reset=earliest.",
        KafkaPython => "With kafka-python, pass auto_offset_reset='earliest'.",
        Aiokafka => "With aiokafka, pass auto_offset_reset='earliest'.",
        FranzGo => "With franz-go, pass kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()).",
        Sarama => "With Sarama, set Consumer.Offsets.Initial = sarama.OffsetOldest.",
        Celery or Pika or Amqp091 or Amqp10 =>
            "With AMQP, consume from a durable queue that is bound before the first message is published.",
        Http => "Over HTTP, read with from=earliest, and then with the last cursor.",
        _ => null,
    };

    public static string? ConfirmWrites(ProgramClients clients) => clients.Writer switch
    {
        Sdk => "With the .NET SDK, keep Acks = Acks.All, and await SendAsync, or FlushAsync after PostAsync. "
            + "Do not swallow their RequestException.",
        Librdkafka => "With librdkafka, set acks=all, and check the error in each delivery report. "
            + "A flush does not report failed writes.",
        Java => "With the Java client, set acks=all, and call get() on the Future of each send().",
        KafkaPython => "With kafka-python, pass acks='all', and call get() on the future of each send().",
        Aiokafka => "With aiokafka, pass acks='all', and await send_and_wait().",
        FranzGo => "With franz-go, keep kgo.RequiredAcks(kgo.AllISRAcks()), and check the errors of ProduceSync.",
        Sarama => "With Sarama, set Producer.RequiredAcks = sarama.WaitForAll, and check a SyncProducer's errors.",
        Celery => "With Celery, set broker_transport_options={'confirm_publish': True}.",
        Pika => "With Pika, call confirm_delivery() on the channel, and handle the errors of basic_publish.",
        Amqp091 => "With AMQP 0-9-1, enable publisher confirms, and treat a basic.nack as a failure.",
        Amqp10 => "With AMQP 1.0, send unsettled, and wait for the outcome accepted.",
        Http => "Over HTTP, only status 200 confirms a write.",
        _ => null,
    };

    public static string? RetryIdempotently(ProgramClients clients) => clients.Writer switch
    {
        Sdk => "With the .NET SDK, keep Idempotent = true, and raise DeliveryTimeout instead of sending again after an "
            + "error with MayHaveBeenWritten.",
        Librdkafka => "With librdkafka, set enable.idempotence=true, and leave retries to it.",
        Java => "With the Java client, set enable.idempotence=true, and leave retries to it.",
        KafkaPython => "With kafka-python, pass enable_idempotence=True, if your version has it.",
        Aiokafka => "With aiokafka, pass enable_idempotence=True, and leave retries to it.",
        FranzGo => "With franz-go, remove kgo.DisableIdempotentWrite(), and leave retries to it.",
        Sarama => "With Sarama, set Producer.Idempotent = true, Producer.RequiredAcks = sarama.WaitForAll and "
            + "Net.MaxOpenRequests = 1.",
        Unknown => "Within one process, an idempotent producer avoids the copy.",
        _ => null,
    };

    public static string? Release(ProgramClients clients) => clients.Reader switch
    {
        Sdk => "With the .NET SDK, call Release instead of Reject, and let ShouldRetry return true for such errors.",
        Celery => "With Celery, call the task's retry(), or raise Reject with requeue=True.",
        Pika => "With Pika, pass requeue=True to basic_nack.",
        Amqp091 => "With AMQP 0-9-1, set requeue in basic.nack or basic.reject.",
        Amqp10 => "With AMQP 1.0, settle it as released or modified.",
        Http => "Over HTTP, acknowledge it with the outcome release.",
        _ => null,
    };

    public static string? Rewind(ProgramClients clients) => clients is { Reader: Sdk, ReadsShares: false }
        ? "With the .NET SDK, TransformAsync and AddExactlyOnceHandler do that."
        : null;

    public static string? Deduplicate(ProgramClients clients) => clients switch
    {
        { Reader: Sdk, Writer: Sdk, ReadsShares: true } => "With the .NET SDK, call Accept with the transaction.",
        { Reader: Sdk, Writer: Sdk } => "With the .NET SDK, use AddExactlyOnceHandler or TransformAsync.",
        { Reader: Sdk } => "With the .NET SDK, write to the database inside IInbox.ApplyOnceAsync.",
        _ => null,
    };

    public static string? UseOutbox(ProgramClients clients) => clients.Writer == Sdk
        ? "With the .NET SDK, register AddOutbox, and call IOutbox.Add before SaveChangesAsync."
        : null;
}
