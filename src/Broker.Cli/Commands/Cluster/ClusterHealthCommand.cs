using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Disks;
using Broker.Client.Features;
using Broker.Client.Replicas;
using Broker.Client.Voters;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster health</c>: its exit code is for scripts, see <see cref="ClusterHealth"/>.</summary>
internal sealed class ClusterHealthCommand()
    : WatchableCommand(
        "health",
        "Report brokers that are down, leaderless and under-replicated partitions, and replicas that are quarantined "
        + "or block retention",
        "until the cluster is healthy or needs an operator")
{
    private const int Doubts = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token);
        IReadOnlyList<BrokerDescription> brokers = (await client.Admin.DescribeClusterAsync(token)).Brokers;
        (TopicPartition Name, PartitionDescription Partition)[] partitions =
        [
            .. topics.SelectMany(topic => topic.Partitions.Select(
                partition => (new TopicPartition(topic.Name, partition.Index), partition))),
        ];
        ReplicaSurvey survey = await client.Replicas.SurveyAsync(
            brokers, [.. partitions.Select(partition => partition.Name)], token);
        IReadOnlySet<BrokerId> draining = await client.Draining.FindAsync(brokers, token);
        BrokerId[] takers = [.. brokers.Select(broker => broker.Id).Where(broker => !draining.Contains(broker))];
        DiskSurvey disks = partitions.Any(each => each.Partition.Offline.Count > 0)
            ? await client.Disks.SurveyAsync(brokers, token)
            : DiskSurvey.Nothing;
        (QuorumDescription? quorum, string? quorumSilent) = await VotersAsync(client, brokers, token);
        IReadOnlyList<QuorumReplica> voters = quorum?.Voters ?? [];
        var health = new ClusterHealth
        {
            Ailments =
            [
                .. partitions.Select(each => new Ailment(each.Name, each.Partition, survey, takers, disks))
                    .Where(ailment => ailment.IsOne),
            ],
            Down = NotAmong(brokers, partitions.SelectMany(each => each.Partition.Replicas)),
            VotersDown = NotAmong(brokers, voters.Select(voter => voter.Broker)),
            VotesLost = Voteless(brokers, voters),
            QuorumSilent = quorumSilent,
            QuorumLost = QuorumLoss(voters),
            MetadataMismatch = quorum?.Diverged ?? [],
            Silent = survey.Silent,
            Leavers = LeaversOf(draining, topics),
            Features = await FeaturesAsync(client, token),
        };
        health.Print(format);
        ExitCode = health.ExitCode;
        return health.IsSettled;
    }

    private static BrokerId[] NotAmong(IReadOnlyList<BrokerDescription> alive, IEnumerable<BrokerId> brokers) =>
        [.. brokers.Distinct().Where(broker => alive.All(each => each.Id != broker)).Order()];

    private static BrokerId[] Voteless(IReadOnlyList<BrokerDescription> alive, IReadOnlyList<QuorumReplica> voters) =>
        [.. voters.Where(voter => voter.LogEnd < 0 && alive.Any(broker => broker.Id == voter.Broker))
            .Select(voter => voter.Broker)];

    private static string? QuorumLoss(IReadOnlyList<QuorumReplica> voters)
    {
        BrokerId[] missing = [.. voters.Where(voter => voter.LogEnd < 0).Select(voter => voter.Broker)];
        return missing.Length > 0 && 2 * missing.Length >= voters.Count
            ? $"{missing.Length} of {voters.Count} voters ({string.Join(", ", missing)}) are unreachable or have "
                + "lost their metadata log"
            : null;
    }

    private static bool IsDoubtful(IReadOnlyList<BrokerDescription> alive, QuorumDescription quorum) =>
        Voteless(alive, quorum.Voters).Length > 0
        || (quorum.Leader == BrokerId.None && QuorumLoss(quorum.Voters) is null);

    // A voter that does not answer in time looks like one without a vote: it is asked again before that is said.
    private static async Task<(QuorumDescription? Quorum, string? Silent)> VotersAsync(
        BrokerClient client, IReadOnlyList<BrokerDescription> alive, CancellationToken token)
    {
        try
        {
            QuorumDescription quorum = await client.Quorum.DescribeAsync(token);
            for (int i = 0; i < Doubts && IsDoubtful(alive, quorum); i++)
            {
                await Task.Delay(Pause, token);
                quorum = await client.Quorum.DescribeAsync(token);
            }

            return (quorum, quorum.Leader == BrokerId.None ? "it has no leader" : null);
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            return (null, e.Message);
        }
    }

    private static IReadOnlyList<Leaver> LeaversOf(
        IReadOnlySet<BrokerId> draining, IReadOnlyList<TopicDescription> topics) =>
    [
        .. draining.Order().Select(broker => new Leaver(
            broker.Value,
            topics.Sum(topic => topic.Partitions.Count(partition => partition.Replicas.Contains(broker))))),
    ];

    private static async Task<FeatureDescription?> FeaturesAsync(BrokerClient client, CancellationToken token)
    {
        try
        {
            return await client.Features.DescribeAsync(token);
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            return null;
        }
    }
}
