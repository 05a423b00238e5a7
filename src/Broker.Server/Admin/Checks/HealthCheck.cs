using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Queues.Admin;
using Broker.Server.Security;

namespace Broker.Server.Admin.Checks;

/// <summary>
/// Checks the brokers, the metadata quorum and every partition. The problems of topics that the caller may not describe
/// are counted instead of named. Thread-safe.
/// </summary>
internal sealed class HealthCheck(
    IClusterView cluster, ClusterInspection inspection, IBrokerProbe probe, Authorizer authorizer)
{
    public async Task<HealthResponse> RunAsync(CallContext call, HealthRequest request)
    {
        ClusterState state = await inspection.ReadAsync(call, request.Unreachable);
        (ClusterImage image, IReadOnlyList<BrokerId> alive, QuorumState voters, BrokerSurvey survey) = state;
        Dictionary<BrokerId, int> replicas =
            SurveyedPartition.AllOf(image).SelectMany(each => each.Image.Replicas).CountBy(id => id).ToDictionary();
        BrokerId[] down = [.. replicas.Keys.Except(alive).Order()];
        BrokerId[] draining = [.. alive.Where(image.IsDraining)];
        DiskSurvey disks = down.Length == 0
            ? DiskSurvey.Nothing
            : await probe.AskDisksAsync(alive.Where(survey.IsResponding), call.Cancellation);
        BrokerId[] hosts = [.. alive.Where(image.TakesReplicas)];
        var (partitions, hidden) = await CheckPartitionsAsync(call, state, hosts, disks);

        Finding[] failures = [.. survey.Conditions(Severity.Failure), .. hidden];
        if (voters.MayWorkElsewhere)
            failures = [ClusterFindings.MinorityView(cluster.Self, voters), .. failures];
        KeyValuePair<BrokerId, string>[] silent = [.. survey.Silent.Where(each => alive.Contains(each.Key))];
        var quorum = new QuorumHealth(
            voters.Silent, voters.Lost, [.. voters.Voters.Except(alive)],
            [.. voters.Missing.Intersect(alive).Where(survey.IsResponding)], voters.Diverged);
        LevelRange[] levels = [.. alive.Select(id => image.Brokers[id].Details)
            .Select(each => new LevelRange(each.Broker, each.OldestLevel, each.NewestLevel))];
        List<Finding> problems =
        [
            .. failures.Where(ClusterFindings.IsRootCause),
            .. ClusterFindings.OfMembers(down, quorum, failures),
            .. silent.Select(each => ClusterFindings.Unreachable(each.Key, $"is not responding: {each.Value}")),
            .. failures.Where(each => !ClusterFindings.IsRootCause(each)),
            .. draining.Select(id => ClusterFindings.Draining(id, replicas.GetValueOrDefault(id))),
        ];
        if (levels.Min(each => (int?)each.Newest) is { } supported && supported > image.Level)
            problems.Add(ClusterFindings.NotFinalized(image.Level, supported));

        // A broker of 1.4.0 has no notes, and reports even a past crash as a warning.
        Finding[] warnings =
        [
            .. survey.Conditions(Severity.Warning).Select(each =>
                levels.Any(range => range.Broker == each.Broker && range.Newest < FeatureLevel.HealthNotes)
                    ? each with { Severity = FindingSeverity.Note }
                    : each),
            .. new DeadLetterDependencies(call, image, authorizer).Warnings(),
            .. survey.Conditions(Severity.Note),
            .. CheckTwoReplicas(call, image),
        ];
        return new HealthResponse
        {
            Severity = problems.Concat(partitions.Select(each => each.Problem)).Concat(warnings)
                .Select(each => each.Severity).DefaultIfEmpty(FindingSeverity.Note).Max(),
            Problems = problems,
            Partitions = partitions,
            Failures = [.. problems.Where(each => each.Severity == FindingSeverity.Error)],
            Warnings = warnings,
            Links = [.. survey.Links],
            Down = down,
            Silent = silent.ToDictionary(each => each.Key.Value, each => each.Value),
            Draining = draining.ToDictionary(id => id.Value, id => replicas.GetValueOrDefault(id)),
            Quorum = quorum,
            Level = image.Level,
            SupportedLevels = levels,
        };
    }

    private async Task<(List<PartitionFinding> Visible, IEnumerable<Finding> Hidden)> CheckPartitionsAsync(
        CallContext call, ClusterState state, BrokerId[] hosts, DiskSurvey disks)
    {
        BrokerSurvey survey = state.Survey;
        List<PartitionFinding> visible = [];
        (int leaderless, int degraded) = (0, 0);
        foreach (SurveyedPartition[] batch in SurveyedPartition.AllOf(state.Image).Chunk(BrokerSurvey.BatchSize))
        {
            var abnormal = await survey.DescribeReplicasAsync(batch, survey.IsResponding, abnormalOnly: true);
            SurveyedPartition[] suspects = [.. batch.Where(
                each => abnormal.Contains(each.Name) || new PartitionDiagnosis(cluster, each, []).HasProblem)];
            var reports = await survey.DescribeReplicasAsync(suspects, survey.IsResponding);
            foreach (SurveyedPartition partition in suspects)
            {
                var diagnosis = new PartitionDiagnosis(cluster, partition, reports[partition.Name]);
                if (!diagnosis.HasProblem)
                    continue;

                if (authorizer.CanSeeTopic(call, partition.Topic.Name))
                    visible.Add(diagnosis.Describe(hosts, disks.Reports));
                else if (diagnosis.IsLeaderless)
                    leaderless++;
                else
                    degraded++;
            }
        }

        return (visible, ClusterFindings.OfHiddenPartitions(leaderless, degraded));
    }

    private Finding[] CheckTwoReplicas(CallContext call, ClusterImage image)
    {
        ILookup<bool, TopicImage> topics = image.Topics.Values.Where(PartitionMetrics.HasTwoReplicas)
            .ToLookup(topic => authorizer.CanSeeTopic(call, topic.Name));
        List<string> names = [.. topics[true].Select(topic => topic.Name)];
        if (topics.Contains(false))
            names.Add($"{topics[false].Count()} that you may not describe");
        AffectedResource[] first =
            [.. topics[true].Take(HealthCondition.MaxNamed).Select(topic => Affected.Of(image, topic).ToResource())];
        return names.Count == 0 ? [] : [ClusterFindings.TwoReplicas(names) with { Resources = first }];
    }
}
