using System.Diagnostics;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Records;

/// <summary>Finds the offsets at which a read of a whole topic ends.</summary>
internal static class ReadEnds
{
    /// <summary>A commit returns to its producer before its markers are written.</summary>
    private static readonly TimeSpan MarkerWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Warns if an open transaction hides records.</summary>
    public static async Task<Dictionary<TopicPartition, Offset>> FindAsync(
        BrokerClient client, IBrokerConsumer<byte[], byte[]> consumer, TopicPartition[] partitions,
        Isolation isolation, CancellationToken token)
    {
        var written = isolation == Isolation.ReadCommitted
            ? await client.Partitions.ListOffsetsAsync(partitions, StartPosition.Latest, token: token)
            : null;
        Dictionary<TopicPartition, Offset> ends = [];
        long began = Stopwatch.GetTimestamp();
        foreach (TopicPartition partition in partitions)
        {
            while ((ends[partition] = await consumer.ResolveAsync(partition, StartPosition.Latest, token))
                < written?.GetValueOrDefault(partition))
            {
                if (Stopwatch.GetElapsedTime(began) >= MarkerWait)
                {
                    await Console.Error.WriteLineAsync(
                        $"broker: {partition}: an open transaction hides the records from offset {ends[partition]} on; "
                        + "--isolation read_uncommitted prints them");
                    break;
                }

                await Task.Delay(PollInterval, token);
            }
        }

        return ends;
    }
}
