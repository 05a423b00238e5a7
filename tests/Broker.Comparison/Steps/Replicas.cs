using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>The administration of replicas. Every partition has one, which stays on its broker.</summary>
internal sealed class Replicas(Session session, Topics topics)
{
    private Dice Dice => session.Dice;

    public Task ReassignAsync()
    {
        short version = session.Version(ApiKey.AlterPartitionReassignments);
        AlterPartitionReassignmentsRequest request = new();
        request.AllowReplicationFactorChange = version == 0 || Dice.Chance(50);
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            topic.Name = name;
            foreach (int index in partitions)
            {
                BrokerId[]? replicas = Dice.Pick<BrokerId[]?>(
                    [session.Node], [session.Node], null, [], [session.Node, session.Node], [new(9_999)]);
                topic.Partitions.Add().PartitionIndex = index;
                topic.Partitions[^1].Replicas = replicas is null ? null : [.. replicas];
            }
        }

        return session.SendAsync(request, version: version);
    }

    public Task ListAsync()
    {
        ListPartitionReassignmentsRequest request = new() { Topics = [] };
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            request.Topics.Add().Name = name;
            request.Topics[^1].PartitionIndexes.AddRange(partitions);
        }

        return session.SendAsync(request);
    }

    public Task ElectAsync()
    {
        ElectLeadersRequest request = new() { ElectionType = Dice.Pick<sbyte>(0, 0, 1), TopicPartitions = [] };
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            request.TopicPartitions.Add().Topic = name;
            request.TopicPartitions[^1].Partitions.AddRange(partitions);
        }

        return session.SendAsync(request);
    }

    /// <summary>Records the listed replicas. Paths and sizes differ between the clusters.</summary>
    public async Task DescribeDirectoriesAsync()
    {
        DescribeLogDirsRequest request = new() { Topics = [] };
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            request.Topics.Add().Topic = name;
            request.Topics[^1].Partitions.AddRange(partitions);
        }

        var response = await session.QueryAsync(request, version: session.Version(ApiKey.DescribeLogDirs));
        session.Note("LogDirs", request, session.Text.Of(
            from directory in response.Results
            from topic in directory.Topics
            from partition in topic.Partitions
            select $"{topic.Name}-{partition.PartitionIndex}"));
    }

    public async Task AssignDirectoryAsync()
    {
        string path = (await session.QueryAsync(new DescribeLogDirsRequest { Topics = [] })).Results[0].LogDir;
        AlterReplicaLogDirsRequest request = new();
        var directory = request.Dirs.Add();
        directory.Path = Dice.Mostly(path, "/no/such/directory");
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            directory.Topics.Add().Name = name;
            directory.Topics[^1].Partitions.AddRange(partitions);
        }

        await session.SendAsync(request);
    }
}
