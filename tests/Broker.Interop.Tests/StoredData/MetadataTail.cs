using System.Net;
using System.Net.Sockets;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.MetadataQuorum;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Storage;
using static Broker.Interop.Tests.StoredData.StoredCluster;

namespace Broker.Interop.Tests.StoredData;

/// <summary>The creation of a topic that is in the log of only one of three voters, and so is not committed.</summary>
internal static class MetadataTail
{
    public const string Topic = "uncommitted";

    public static bool IsIn(string dataDirectory)
    {
        using var files = new PosixFileSystem();
        var metadata = new MetadataStore(files, TimeProvider.System).Read(Path.Combine(dataDirectory, "metadata"));
        return metadata.Image.FindTopic(Topic) is not null;
    }

    /// <summary>Stops one follower and freezes the other. Kills the rest once the leader has the entry.</summary>
    public static async Task<Ending> StopWithTailAsync(StoredCluster cluster, long? backupPoint)
    {
        ProcessCluster processes = cluster.Processes;
        BrokerProcess leader = processes.Broker((await cluster.Client.Quorum.DescribeAsync(Token)).Leader.Value);
        BrokerProcess[] followers = [.. processes.Brokers.Except([leader])];
        await followers[0].StopAsync();

        // The leader proposes one entry at a time, so the reports of the new partition leaders must be committed first.
        await Task.Delay(TimeSpan.FromSeconds(3), Token);

        var request = new CreateTopicsRequest { TimeoutMs = 60_000 };
        var topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (Topic, 1, 2);
        using var writer = new ProtocolWriter();
        Protocol.Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, 4, 0, "recorder"), request);
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(leader.Client), Token);

        await ChildProcess.RunAsync("kill", ["-STOP", $"{followers[1].ProcessId}"]);
        await connection.GetStream().WriteAsync(writer.ToArray(), Token);
        await Deadline.UntilAsync(
            "the leader to append the entry",
            TimeSpan.FromSeconds(10),
            () => Task.FromResult(IsIn(processes.DataOf(leader.Id))));
        await Task.WhenAll(leader.KillAsync(), followers[1].KillAsync());
        return new(leader.Id, followers[1].Id, backupPoint);
    }
}
