using Broker.Client;
using Broker.Protocol;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Chaos.Clients;

internal sealed class SdkReader(BrokerClient client, Consumer consumer, IRecordFormat? format) : IRecordReader
{
    private const int MostAtOnce = 500;

    private readonly IAsyncEnumerator<ConsumedRecord> _records = consumer.ReadAsync().GetAsyncEnumerator();
    private Task<bool>? _next;

    public async Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait)
    {
        List<ReadRecord> read = [];
        long started = Stopwatch.GetTimestamp();
        try
        {
            while (read.Count < MostAtOnce)
            {
                _next ??= _records.MoveNextAsync().AsTask();
                if (!_next.IsCompleted && (read.Count > 0 || !await ComesWithinAsync(wait - Since(started))))
                {
                    return read;
                }

                if (!await _next)
                {
                    throw new InDoubtException("the consumer has stopped");
                }

                _next = null;
                ConsumedRecord record = _records.Current;
                long value = format?.Read(record) ?? RecordValue.Read(record.Value);
                read.Add(new ReadRecord(record.Partition, record.Offset.Value, value));
            }

            return read;
        }
        catch (Exception failure) when (failure is ProtocolException or InvalidDataException)
        {
            throw new InDoubtException(failure.Message, new InvalidDataException(failure.Message, failure));
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            throw new InDoubtException(failure.Message, failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await consumer.DisposeAsync();
        await client.DisposeAsync();
    }

    private static TimeSpan Since(long started) => Stopwatch.GetElapsedTime(started);

    private async Task<bool> ComesWithinAsync(TimeSpan rest)
    {
        if (rest > TimeSpan.Zero)
        {
            await Task.WhenAny(_next!, Task.Delay(rest));
        }

        return _next!.IsCompleted;
    }
}
