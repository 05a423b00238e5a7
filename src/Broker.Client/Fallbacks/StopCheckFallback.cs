using System.Globalization;
using Broker.Client.Administration;
using Broker.Client.Health;
using Broker.Client.Replicas;
using Broker.Client.Voters;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;

namespace Broker.Client.Fallbacks;

/// <summary>Decides can-stop from the client, for older brokers. An unconfirmed replica counts as down.</summary>
internal static class StopCheckFallback
{
    public static async Task<IReadOnlyList<StopBlocker>> RunAsync(
        BrokerClient client, ListenerProbe probe, BrokerId[] stopping, CancellationToken token)
    {
        IReadOnlyList<BrokerDescription> brokers = probe.Brokers;
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token).ConfigureAwait(false);
        QuorumDescription quorum = await client.Quorum.DescribeAsync(token).ConfigureAwait(false);
        ClusterHealthReport health = await HealthFallback.RunAsync(client, probe, token).ConfigureAwait(false);
        BrokerId[] known =
        [
            .. brokers.Select(broker => broker.Id), .. health.Down,
            .. quorum.Voters.Concat(quorum.Observers).Select(member => member.Broker),
        ];
        if (stopping.Except(known).ToArray() is [var unknown, ..])
        {
            throw new RequestException(
                ErrorCode.BrokerIdNotRegistered,
                "cannot check the brokers",
                $"broker {unknown} is not running and has no replicas; check the id");
        }

        BrokerDescription[] responding = [.. brokers.Where(each => health.Silent.All(other => other.Key != each.Id))];
        BrokerId[] remaining = [.. responding.Select(broker => broker.Id).Except(stopping)];
        List<StopBlocker> blockers = [.. OfQuorum(quorum, stopping, remaining)];
        if (await HidesTopicsAsync(client, token).ConfigureAwait(false))
            blockers.Add(new StopBlocker(null, "topics may be hidden from this user: allow Describe on all topics"));
        foreach (BrokerId broker in stopping)
        {
            if (await OfUnlistedReplicasAsync(client, broker, topics, token).ConfigureAwait(false) is { } reason)
                blockers.Add(new StopBlocker(null, reason));
        }

        // A failure such as a hung disk, or one in topics that the caller cannot see, hides how much margin is left.
        blockers.AddRange(health.Failures
            .Where(failure => failure.Broker is not { } broker || !stopping.Contains(broker))
            .Select(failure => new StopBlocker(null, failure.ToString())));

        var hosted = (
            from topic in topics
            from partition in topic.Partitions
            where partition.Replicas.Any(stopping.Contains)
            select (Name: new TopicPartition(topic.Name, partition.Index), Partition: partition)).ToList();
        ReplicaSurvey survey = await client.Replicas.SurveyAsync(responding, [.. hosted.Select(p => p.Name)], token)
            .ConfigureAwait(false);
        foreach (var topic in hosted.GroupBy(each => each.Name.Topic))
        {
            var configs = await client.Configs.DescribeAsync(ConfigResourceType.Topic, topic.Key, token)
                .ConfigureAwait(false);
            int minInSync = int.Parse(
                configs.First(config => config.Name == "min.insync.replicas").Value!, CultureInfo.InvariantCulture);
            foreach ((TopicPartition name, PartitionDescription partition) in topic)
            {
                if (OfPartition(name, partition, survey, minInSync, stopping) is { } reason)
                    blockers.Add(new StopBlocker(name, $"{name.Topic}/{name.Partition} {reason}"));
            }
        }

        return blockers;
    }

    private static async Task<string?> OfUnlistedReplicasAsync(
        BrokerClient client, BrokerId broker, IReadOnlyList<TopicDescription> topics, CancellationToken token)
    {
        int listed = topics.Sum(topic => topic.Partitions.Count(partition => partition.Replicas.Contains(broker)));
        return await client.Balancer.CountReplicasAsync(broker, token).ConfigureAwait(false) switch
        {
            { Hidden: > 0 and int hidden } =>
                $"broker {broker} has {CountText.Of(hidden, "replica")} of topics hidden from this user: allow "
                + "Describe on all topics",
            { Total: int total } when total > listed => $"broker {broker} has just got new replicas: check again",
            _ => null,
        };
    }

    // Only a caller that may describe any topic learns that a random one does not exist.
    private static async Task<bool> HidesTopicsAsync(BrokerClient client, CancellationToken token)
    {
        try
        {
            await client.Admin.DescribeTopicAsync($"can-stop-{Guid.NewGuid():N}", token).ConfigureAwait(false);
            return false;
        }
        catch (RequestException e)
            when (e.Code is ErrorCode.UnknownTopicOrPartition or ErrorCode.TopicAuthorizationFailed)
        {
            return e.Code == ErrorCode.TopicAuthorizationFailed;
        }
    }

    private static IEnumerable<StopBlocker> OfQuorum(QuorumDescription quorum, BrokerId[] stopping, BrokerId[] running)
    {
        int left = quorum.Voters.Count(voter => voter.LogEnd >= 0 && running.Contains(voter.Broker));
        if (quorum.Voters.Any(voter => stopping.Contains(voter.Broker)) && left < Majority(quorum.Voters.Count))
        {
            yield return new StopBlocker(
                null,
                $"the metadata quorum would have {left} of {quorum.Voters.Count} voters, and needs "
                + $"{Majority(quorum.Voters.Count)}: start or add other voters");
        }
    }

    private static string? OfPartition(
        TopicPartition name, PartitionDescription partition, ReplicaSurvey survey, int minInSync, BrokerId[] stopping)
    {
        if (survey.LeaderOf(name) is not { } leader)
            return "has no leader: see `broker cluster health`";

        // The ISR in the metadata can be stale, so the leader and the replica itself must agree with it.
        BrokerId[] left =
        [
            .. survey.Of(name).Where(replica => replica is { IsQuarantined: false, IsStorageFull: false })
                .Select(replica => replica.Broker)
                .Except(leader.Followers.Where(each => !each.IsInSync).Select(each => each.Broker))
                .Intersect(partition.InSync).Except(stopping),
        ];

        // During a reassignment, the old and the new voters each need a majority.
        foreach (IReadOnlyList<BrokerId> voters in new[] { leader.Voters, leader.Outgoing }.Where(set => set.Count > 0))
        {
            int count = voters.Count(left.Contains);
            int needed = Math.Max(Majority(voters.Count), Math.Min(minInSync, voters.Count));
            if (count >= needed)
                continue;

            string remedy = voters.Except(stopping).Count() >= needed ? "wait until its other replicas are in sync"
                : needed > Majority(voters.Count) ? "lower min.insync.replicas, or add replicas"
                : "add replicas with `broker topic set-replication-factor`, or stop fewer brokers";
            return $"would have {count} of {voters.Count} replicas in sync, and needs {needed}: {remedy}";
        }

        return null;
    }

    private static int Majority(int voters) => (voters / 2) + 1;
}
