using Broker.Simulation.Disks;
using Broker.Simulation.Worlds.Clusters;
using Broker.Storage;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Corruption;

/// <summary>
/// Each file of a data directory is corrupted on one of the two replicas that hold the newest records. That broker
/// then forms a majority with the lagging replica before the intact one returns.
/// </summary>
public sealed class CorruptFileTests
{
    private static readonly string[] Segments = ["first.log", "middle.log", "last.log"];

    private static readonly string[] OtherFiles =
    [
        "first.index", "last.index", "checkpoint", "votes/journal.0", "votes/journal.1", "votes/progress", "power",
        "journal/0.wal", "journal/1.wal", "metadata.copy",
    ];

    public static TheoryData<string, string, Shutdown> EveryFile => Table([.. Segments, .. OtherFiles]);

    public static TheoryData<string, string, Shutdown> EveryFileWithoutRecords => Table(OtherFiles);

    public static TheoryData<string> Faults => [.. FileFault.Kinds];

    [Theory]
    [InlineData("first.log", "missing", Shutdown.Clean)]
    [InlineData("middle.log", "middle flipped", Shutdown.Kill)]
    [InlineData("last.log", "emptied", Shutdown.Kill)]
    [InlineData("last.log", "missing", Shutdown.Kill)]
    [InlineData("last.log", "truncated", Shutdown.Clean)]
    [InlineData("last.index", "middle flipped", Shutdown.Clean)]
    [InlineData("checkpoint", "truncated", Shutdown.Kill)]
    [InlineData("votes/journal.0", "emptied", Shutdown.Kill)]
    [InlineData("votes/journal.1", "emptied", Shutdown.Kill)]
    [InlineData("votes/progress", "missing", Shutdown.Kill)]
    [InlineData("power", "emptied", Shutdown.Clean)]
    public void A_sample_of_the_table_loses_nothing(string file, string fault, Shutdown shutdown) =>
        CorruptOneOfTwoCopies(file, fault, shutdown, onLeader: false);

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(EveryFile))]
    public void A_corrupt_file_on_a_follower_loses_nothing(string file, string fault, Shutdown shutdown) =>
        CorruptOneOfTwoCopies(file, fault, shutdown, onLeader: false);

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(EveryFile))]
    public void A_corrupt_file_on_the_leader_loses_nothing(string file, string fault, Shutdown shutdown) =>
        CorruptOneOfTwoCopies(file, fault, shutdown, onLeader: true);

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(EveryFileWithoutRecords))]
    public void A_single_replica_needs_only_its_segments(string file, string fault, Shutdown shutdown)
    {
        using var scenario = new CorruptionScenario(replicas: 1);
        scenario.Produce(10);
        scenario.Stop(shutdown, scenario.Leader);
        Corrupt(scenario, scenario.Leader, file, fault);

        scenario.AssertRecovers();
    }

    [Fact]
    public void A_single_replica_recovers_from_a_lost_vote_journal() =>
        A_single_replica_needs_only_its_segments("votes/journal.0", "missing", Shutdown.Kill);

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_corrupt_identity_file_refuses_the_start_and_names_the_remedy(string fault)
    {
        using var scenario = new CorruptionScenario();
        BrokerSeat victim = scenario.Leader;
        scenario.Stop(Shutdown.Kill, victim);
        FileFault.Apply(victim.Disk, "/data/meta.json", fault);

        DataDirectoryException error = Assert.Throws<DataDirectoryException>(
            () => DataDirectory.Open(victim.Disk.Present(), "/data", victim.Id, new Random(1)));
        Assert.Matches("meta.json.*Restore", error.Message);
    }

    [Fact]
    public void The_table_covers_every_kind_of_file()
    {
        using var scenario = new CorruptionScenario();
        scenario.Stop(Shutdown.Kill, scenario.Leader);

        Assert.Equal(
            Segments.Concat(OtherFiles).Append("meta.json").Select(KindOf).Distinct().Order(),
            FilesBelow(scenario.Leader.Disk, "/data").Select(KindOf).Distinct().Order());

        static string KindOf(string file) => Path.HasExtension(file) ? Path.GetExtension(file) : Path.GetFileName(file);
    }

    private static IEnumerable<string> FilesBelow(SimulatedFileSystem disk, string path) =>
        disk.ListFiles(path).Concat(disk.ListDirectories(path).SelectMany(name => FilesBelow(disk, $"{path}/{name}")));

    private static TheoryData<string, string, Shutdown> Table(string[] files) =>
    [
        .. from file in files
           from fault in FileFault.Kinds
           from shutdown in (Shutdown[])[Shutdown.Clean, Shutdown.Kill]
           select (file, fault, shutdown),
    ];

    private static void CorruptOneOfTwoCopies(string file, string fault, Shutdown shutdown, bool onLeader)
    {
        using var scenario = new CorruptionScenario();
        (BrokerSeat follower, BrokerSeat lagging) = (scenario.Followers[0], scenario.Followers[1]);
        scenario.Stop(Shutdown.Kill, lagging);
        scenario.Produce(10);
        BrokerSeat victim = onLeader ? scenario.Leader : follower;
        scenario.Stop(shutdown, scenario.Leader, follower);
        Corrupt(scenario, victim, file, fault);

        CorruptionScenario.Start(victim, lagging);
        scenario.TryProduce(TimeSpan.FromSeconds(5));

        scenario.AssertRecovers();
    }

    private static void Corrupt(CorruptionScenario scenario, BrokerSeat seat, string file, string fault)
    {
        Assert.True(scenario.LogFiles(seat, ".log").Length >= 3, "the log has rolled too few segments");
        string path = file.Split('.') switch
        {
            ["first", string suffix] => scenario.LogFiles(seat, suffix)[0],
            ["middle", string suffix] => scenario.LogFiles(seat, suffix)[1],
            ["last", string suffix] => scenario.LogFiles(seat, suffix)[^1],
            ["checkpoint"] => $"{scenario.LogDirectory}/{file}",
            _ => $"/data/{file}",
        };
        if (!file.StartsWith("votes/", StringComparison.Ordinal))
        {
            FileFault.Apply(seat.Disk, path, fault);
            return;
        }

        // The journal either reads as it did before or reports the loss.
        GroupState before = ReadVote(scenario, seat);
        FileFault.Apply(seat.Disk, path, fault);
        try
        {
            Assert.Equal(before, ReadVote(scenario, seat));
        }
        catch (VoteJournalDamagedException)
        {
            scenario.World.Forgot(seat.Id);
        }
    }

    private static GroupState ReadVote(CorruptionScenario scenario, BrokerSeat seat)
    {
        using var directory = DataDirectory.Open(seat.Disk.Present(), "/data", seat.Id, new Random(1));
        using VoteJournal journal = directory.OpenVotes();
        return journal.Get(scenario.Partition);
    }
}
