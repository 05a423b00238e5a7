using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Disks;

/// <summary>Reports the disk usage of brokers and their replicas, using DescribeLogDirs. Thread-safe.</summary>
internal sealed class DiskClient
{
    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;

    internal DiskClient(ClientOptions options, ConnectionPool pool)
    {
        _options = options;
        _pool = pool;
    }

    /// <summary>Returns one broker's disk capacity and replica sizes.</summary>
    /// <exception cref="UnreachableException">The broker does not respond.</exception>
    /// <exception cref="RequestException">The broker rejected the request, or does not support it.</exception>
    public async Task<DiskDescription> DescribeAsync(BrokerDescription broker, CancellationToken token = default)
    {
        BrokerConnection connection = await _pool.GetAsync(broker.Address, token).ConfigureAwait(false);
        DescribeLogDirsResponse response = await connection
            .SendAsync(new DescribeLogDirsRequest { Topics = null }, _options.RequestTimeout, token)
            .ConfigureAwait(false);
        string what = $"cannot describe the log directory of broker {broker.Id}";
        AdminClient.ThrowIfFailed(response.ErrorCode, what, null);
        long total = 0;
        long usable = 0;
        Dictionary<TopicPartition, long> replicas = [];
        foreach (DescribeLogDirsResponse.DescribeLogDirsResult directory in response.Results)
        {
            AdminClient.ThrowIfFailed(directory.ErrorCode, what, null);
            total = Sum(total, directory.TotalBytes);
            usable = Sum(usable, directory.UsableBytes);
            foreach (DescribeLogDirsResponse.DescribeLogDirsTopic topic in directory.Topics)
            {
                foreach (DescribeLogDirsResponse.DescribeLogDirsPartition partition in topic.Partitions)
                    replicas[new TopicPartition(topic.Name, partition.PartitionIndex)] = partition.PartitionSize;
            }
        }

        return new DiskDescription(broker.Id, total, usable, replicas)
        {
            IsCordoned = response.Results.Count > 0 && response.Results.All(directory => directory.IsCordoned),
        };
    }

    /// <summary>
    /// Describes each of the given brokers. Those that fail are listed in <see cref="DiskSurvey.Silent"/>.
    /// </summary>
    public async Task<DiskSurvey> SurveyAsync(
        IEnumerable<BrokerDescription> brokers, CancellationToken token = default)
    {
        Dictionary<BrokerId, DiskDescription> disks = [];
        Dictionary<BrokerId, string> silent = [];
        foreach (BrokerDescription broker in brokers.OrderBy(each => each.Id))
        {
            try
            {
                disks[broker.Id] = await DescribeAsync(broker, token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is UnreachableException or RequestException)
            {
                silent[broker.Id] = e.Message;
            }
        }

        return new DiskSurvey(disks, silent);
    }

    private static long Sum(long told, long more) => told < 0 || more < 0 ? -1 : told + more;
}
