using Broker.Client;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Chaos.Clients;

internal sealed class SdkWriter(BrokerClient client, Producer producer, IRecordFormat? format) : IRecordWriter
{
    public Task<long?> SendAsync(TopicPartition partition, long value) => SendAsync(partition, value, []);

    public async Task<long?> SendAsync(TopicPartition partition, long value, KeyValuePair<string, byte[]?>[] headers)
    {
        ProducerRecord record = format?.Write(partition, value) ?? new()
        {
            Topic = partition.Topic,
            Partition = partition.Partition,
            Value = RecordValue.Write(value),
            Headers = headers,
        };
        try
        {
            RecordPosition at = await producer.SendAsync(record);
            return at.Offset.Value < 0 ? null : at.Offset.Value;
        }
        catch (ArgumentOutOfRangeException unknown)
        {
            // A partition that is new, and that the broker that was asked has not heard of yet.
            throw new RefusedException(unknown.Message, unknown);
        }
        catch (RequestException refused) when (IsRefusal(refused.Code))
        {
            throw new RefusedException(refused.Message, refused);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            throw new InDoubtException(failure.Message, failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await producer.DisposeAsync();
        await client.DisposeAsync();
    }

    // The producer has nobody left to send to, and nobody waits for it: disposing of it would flush.
    public ValueTask DieAsync() => client.DisposeAsync();

    /// <summary>Codes that speak of the record itself, whoever leads and however often it was tried.</summary>
    private static bool IsRefusal(ErrorCode code) => code is
        ErrorCode.MessageTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTopicException
        or ErrorCode.TopicAuthorizationFailed;
}
