using Broker.Storage;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

/// <summary>A voter's disk loses a bit of what it keeps for the metadata group.</summary>
public sealed class DamageTests
{
    private const int Committed = 47;

    /// <summary>Files, and where in them: from the beginning, or back from the last byte in use.</summary>
    private static readonly (string Name, int At)[] Decays =
    [
        ("metadata.founders", 40), ("metadata/voters", 20), ("metadata/checkpoint", 0), ("metadata/checkpoint", 6),
        ("metadata/snapshot-*", 4), ("metadata/snapshot-*", 30), ("metadata/data/0", -30),
    ];

    [Fact]
    public async Task It_starts_and_follows_without_a_vote_which_it_gets_back_when_somebody_gives_it()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(
            3, options => options with { EntriesPerSnapshot = 10 });
        for (int i = 0; i < Committed; i++)
            await quorum.CommitAsync(Records.Block(i));
        await quorum.UntilAsync(() => quorum[2].IsOpen && IsLevel(quorum[2]));
        await quorum[2].KillAsync();
        string home = Path.GetDirectoryName(quorum.DirectoryOf(2))!;
        Copy(home, home + ".copy");

        foreach ((string name, int at) in Decays)
        {
            Directory.Delete(home, recursive: true);
            Copy(home + ".copy", home);
            Flip(Directory.GetFiles(home, name).Order().Last(), at);

            TestBroker damaged = quorum.Start(2);

            await quorum.UntilAsync(() => damaged.IsOpen && IsLevel(damaged));
            Assert.False(damaged.Quorum.IsVoter, $"votes, though {name} is damaged");
            Assert.Equal(name != "metadata.founders", Directory.Exists(Path.Combine(home, "damaged", "metadata-0")));
            await damaged.KillAsync();
        }

        TestBroker back = quorum.Start(2);
        await quorum.UntilAsync(() => back.IsOpen && IsLevel(back));
        await quorum.ChangeAsync(by: 1, adds: false, broker: 2);
        await quorum.ChangeAsync(by: 1, adds: true, broker: 2);
        await quorum.UntilVotersAreAsync(1, 2, 3);
    }

    /// <summary>The damaged entry can be read all the same: it says something else than the group committed.</summary>
    [Fact]
    public async Task Nothing_of_a_damaged_log_gets_into_the_image()
    {
        const int Port = 0x1234;
        await using TestQuorum quorum = await TestQuorum.StartAsync(3);
        await quorum.CommitAsync(Records.Numbered(Port));
        for (int i = 0; i < Committed; i++)
            await quorum.CommitAsync(Records.Block(i));
        await quorum.UntilAsync(() => quorum[2].IsOpen && IsLevel(quorum[2]));
        await quorum[2].KillAsync();
        string log = Path.Combine(quorum.DirectoryOf(2), "data", "0");
        int at = File.ReadAllBytes(log).AsSpan().IndexOf(new byte[] { 0xCD, Port >> 8, Port & 0xFF });
        Assert.NotEqual(-1, at);
        Flip(log, at + 1);

        TestBroker damaged = quorum.Start(2);

        await quorum.UntilAsync(() => damaged.IsOpen && IsLevel(damaged));
        Assert.Equal(Port, Records.Number(damaged.Quorum.Image));
    }

    [Fact]
    public async Task What_lies_before_the_last_renewal_may_decay()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(
            3, options => options with { RenewalInterval = TimeSpan.FromMilliseconds(100) });
        for (int i = 0; i < Committed; i++)
            await quorum.CommitAsync(Records.Block(i));
        await quorum.UntilAsync(() => IsLevel(quorum[2]));
        string last = $"snapshot-{quorum[2].Quorum.Image.Index:D20}";
        await quorum.UntilAsync(() => File.Exists(Path.Combine(quorum.DirectoryOf(2), last)));
        await quorum[2].KillAsync();
        Flip(Path.Combine(quorum.DirectoryOf(2), "data", "0"), at: -30);

        TestBroker back = quorum.Start(2);

        await quorum.UntilAsync(() => back.IsOpen && IsLevel(back));
        Assert.True(back.Quorum.IsVoter);
    }

    [Fact]
    public async Task Where_nobody_else_votes_it_does_not_start_and_nothing_is_moved()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(1);
        await quorum.CommitAsync(Records.Block(0));
        await quorum[1].KillAsync();
        Flip(Path.Combine(quorum.DirectoryOf(1), "checkpoint"), 6);

        var refused = await Assert.ThrowsAsync<StorageException>(() => quorum.Start(1).OpeningEnds);

        Assert.Contains("restore it from a backup", refused.Message, StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Combine(quorum.DirectoryOf(1), "checkpoint")));
    }

    private static bool IsLevel(TestBroker broker) => broker.Quorum.Image.NextProducerId == 10 * Committed;

    private static void Flip(string file, int at)
    {
        byte[] bytes = File.ReadAllBytes(file);
        bytes[at < 0 ? Array.FindLastIndex(bytes, each => each != 0) + at : at] ^= 4;
        File.WriteAllBytes(file, bytes);
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string folder in Directory.GetDirectories(from))
            Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
        foreach (string file in Directory.GetFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
    }
}
