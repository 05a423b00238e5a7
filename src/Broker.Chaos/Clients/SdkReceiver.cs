using Broker.Client;
using Broker.Protocol;

namespace Broker.Chaos.Clients;

internal sealed class SdkReceiver(IQueueConsumer<byte[], byte[]> consumer) : IQueueReceiver
{
    public bool IsSpent => false;

    public bool CanRenew => true;

    public async Task<HeldJob?> ReceiveAsync(TimeSpan timeout)
    {
        try
        {
            return await consumer.ReceiveAsync(1, timeout) is [var record]
                ? new HeldJob(record.Partition, RecordValue.Read(record.Value), record.Lock.AcknowledgeAsync)
                {
                    Lock = record.Lock,
                }
                : null;
        }
        catch (Exception e) when (e is RequestException or UnreachableException or ProtocolException)
        {
            throw new InDoubtException(e.Message, e is ProtocolException ? new InvalidDataException() : e);
        }
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();
}
