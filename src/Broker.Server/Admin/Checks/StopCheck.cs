using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Checks;

/// <summary>
/// Finds the partitions and the quorum that would become unavailable without some brokers, and the brokers among them
/// that could not start again. A replica or voter whose state cannot be confirmed counts as down. Thread-safe.
/// </summary>
internal sealed class StopCheck(
    IClusterView cluster, ClusterInspection inspection, StartObstacles starts, LiveOptions options,
    Authorizer authorizer)
{
    public async Task<CanStopResponse> RunAsync(CallContext call, CanStopRequest request)
    {
        HashSet<BrokerId> stopping = [.. request.Brokers];
        if (stopping.Count == 0)
            throw new AdminException(ErrorCode.InvalidRequest, "Name at least one broker.");

        ClusterState state = await inspection.ReadAsync(call, request.Unreachable);
        if (stopping.Except(state.Image.Brokers.Keys).Except(state.Quorum.Voters).ToArray() is [var unknown, ..])
        {
            throw new AdminException(
                ErrorCode.BrokerIdNotRegistered, $"broker {unknown} is not running and has no replicas; check the id");
        }

        // An obstacle names files, addresses and certificates of the broker's configuration.
        bool seesConfigs = authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Cluster);
        BrokerId[] running = [.. stopping.Order().Where(state.Survey.IsResponding)];
        Task<IReadOnlyList<string>>[] checks = [.. running.Select(broker => starts.FindAsync(call, broker))];
        List<string> obstacles = [];
        foreach ((BrokerId broker, Task<IReadOnlyList<string>> check) in running.Zip(checks))
        {
            obstacles.AddRange(seesConfigs || (await check).Count == 0
                ? await check
                : [$"broker {broker} may not start again; a user with DescribeConfigs on the cluster sees why"]);
        }

        // Partitions first, because their survey may find more brokers that do not respond.
        List<StopBlocker> partitions = await CheckPartitionsAsync(call, state, stopping);
        IEnumerable<string> reasons = obstacles.Concat(CheckCluster(state, stopping));
        return new([.. reasons.Select(reason => new StopBlocker(null, reason)), .. partitions]);
    }

    private static IEnumerable<string> CheckCluster(ClusterState state, HashSet<BrokerId> stopping)
    {
        IReadOnlyList<BrokerId> voters = state.Quorum.Voters;
        int left = voters.Except(state.Quorum.Missing).Except(stopping).Count(state.Survey.IsResponding);
        if (state.Quorum.MayWorkElsewhere)
        {
            yield return "this broker cannot reach a majority of the metadata voters: repeat the check on another one";
        }
        else if (voters.Any(stopping.Contains) && left < Majority(voters.Count))
        {
            yield return $"the metadata quorum would have {left} of {voters.Count} voters, and needs "
                + $"{Majority(voters.Count)}: start or add other voters";
        }
        else if (state.Quorum.Outage is { } outage)
        {
            yield return $"the metadata quorum cannot confirm the replicas, as {outage}: see `broker cluster health`";
        }

        // A failure such as a hung disk hides how much margin is left. Failed replicas count per partition.
        foreach (Finding failure in state.Survey.Conditions(Severity.Failure))
        {
            if (!stopping.Contains(failure.Broker!.Value) && failure.Condition != QuarantineMonitor.Condition)
                yield return failure.Cause + failure.Separator + failure.Remedy;
        }
    }

    private async Task<List<StopBlocker>> CheckPartitionsAsync(
        CallContext call, ClusterState state, HashSet<BrokerId> stopping)
    {
        Dictionary<BrokerId, TopicConfigDefaults> defaults = state.Image.Brokers.Keys
            .ToDictionary(id => id, id => options.MinInSyncAs(state.Image, id).Topics.Configs);
        List<StopBlocker> blockers = [];
        int hidden = 0;
        HashSet<BrokerId> withFailedReplicas = [.. state.Survey.Conditions(Severity.Failure)
            .Where(each => each.Condition == QuarantineMonitor.Condition).Select(each => each.Broker!.Value)];
        foreach (SurveyedPartition[] batch in SurveyedPartition.AllOf(state.Image)
            .Where(each => each.Image.Replicas.Any(stopping.Contains)).Chunk(BrokerSurvey.BatchSize))
        {
            var reports = await state.Survey.DescribeReplicasAsync(batch, state.Survey.IsResponding);
            foreach (SurveyedPartition partition in batch)
            {
                var diagnosis = new PartitionDiagnosis(cluster, partition, reports[partition.Name]);

                // A restart is the remedy for a failed replica, and takes nothing from an offline partition.
                if (diagnosis.Leader is null && partition.Image.Replicas.Where(stopping.Contains).All(broker =>
                    withFailedReplicas.Contains(broker) && state.Survey.IsResponding(broker)
                    && reports[partition.Name].All(report => report.Broker != broker)))
                {
                    continue;
                }

                // Any replica that stays may lead, and then applies its own default.
                int minInSync = partition.Image.Replicas.Except(stopping).Where(defaults.ContainsKey)
                    .Select(id => defaults[id].SettingsOf(partition.Topic).MinInSyncReplicas).DefaultIfEmpty(1).Max();
                if (CheckPartition(diagnosis, minInSync, stopping) is not { } reason)
                    continue;

                string name = $"{partition.Topic.Name}/{partition.Index}";
                if (authorizer.CanSeeTopic(call, partition.Topic.Name))
                    blockers.Add(new(partition.Name, $"{name} {reason}") { Shortfall = reason });
                else
                    hidden++;
            }
        }

        if (hidden > 0)
        {
            blockers.Insert(0, new(
                null,
                $"{hidden} partition(s) of topics that you may not describe would have too few replicas that are known "
                + "to be in sync: allow Describe on all topics to list them"));
        }

        return blockers;
    }

    private static string? CheckPartition(PartitionDiagnosis partition, int minInSync, HashSet<BrokerId> stopping)
    {
        if (partition.Leader is not { } leader)
            return "has no leader: see `broker cluster health`";

        // During a reassignment, the old and the new voters each need a majority.
        foreach (IReadOnlyList<BrokerId> voters in new[] { leader.Voters, leader.Outgoing }.Where(set => set.Count > 0))
        {
            BrokerId[] staying = [.. voters.Except(stopping)];
            int count = staying.Intersect(partition.ConfirmedInSync).Count();
            int needed = Math.Max(Majority(voters.Count), Math.Min(minInSync, voters.Count));
            if (count >= needed)
                continue;

            string remedy = staying.Length >= needed ? "wait until its other replicas are in sync"
                : needed > Majority(voters.Count) ? "lower min.insync.replicas, or add replicas"
                : "add replicas with `broker topic set-replication-factor`, or stop fewer brokers";
            return $"would have {count} of {voters.Count} replicas in sync, and needs {needed}: {remedy}";
        }

        return null;
    }

    private static int Majority(int voters) => (voters / 2) + 1;
}
