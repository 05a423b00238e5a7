using Broker.Client.Consuming;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Hosting.Processing;

/// <summary>
/// Reports a transaction that stays open in a handler's input. No later record of that partition can be read, and the
/// handler would look idle.
/// </summary>
internal static class TransactionWatch
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);

    /// <param name="assignment">The partitions of which the handler reads only committed records.</param>
    public static async Task RunAsync(
        BrokerClient client, Func<IEnumerable<TopicPartition>> assignment, TimeSpan limit, HandlerStatus status,
        CancellationToken stop)
    {
        LogBounds all = new(client.Options, client.Connections, client.AdminClient);
        LogBounds committed =
            new(client.Options, client.Connections, client.AdminClient) { Isolation = Isolation.ReadCommitted };
        HashSet<RecordPosition> earlier = [];
        while (true)
        {
            await Task.Delay(limit > MinInterval ? limit : MinInterval, client.Options.Clock, stop)
                .ConfigureAwait(false);
            HashSet<RecordPosition> open = [];
            try
            {
                // In this order, a write between the two requests does not look like an open transaction.
                var ends = await all.FindAsync(assignment(), StartPosition.Latest, stop).ConfigureAwait(false);
                var stable = await committed.FindAsync(ends.Keys, StartPosition.Latest, stop).ConfigureAwait(false);
                open.UnionWith(
                    from end in stable where end.Value < ends[end.Key] select new RecordPosition(end.Key, end.Value));
            }
            catch (Exception e) when (e is BrokerException or IOException)
            {
                // The handler's own reads report an outage.
            }

            if (open.Intersect(earlier).ToArray() is [var (partition, offset), ..])
            {
                status.Stuck[all] = $"{partition} can't be read beyond offset {offset}, where a transaction has been "
                    + $"open for over {limit}; find its producer with 'broker transaction list'";
            }
            else
            {
                status.Stuck.TryRemove(all, out _);
            }

            earlier = open;
        }
    }
}
