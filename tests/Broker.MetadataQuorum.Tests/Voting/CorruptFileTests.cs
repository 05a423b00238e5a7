using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

/// <summary>A corrupt file either costs a voter its vote or leaves its term, vote, log and image intact.</summary>
public sealed class CorruptFileTests
{
    // More than one page of entry slots.
    private const int Blocks = 70;

    private static readonly (string Name, Func<byte[], byte[]?> Apply)[] Faults =
    [
        ("missing", _ => null),
        ("emptied", _ => []),
        ("zeroed", bytes => new byte[bytes.Length]),
        ("truncated to 8 bytes", bytes => bytes[..8]),
        ("truncated by half", bytes => bytes[..(Used(bytes) / 2)]),
        ("flipped in the middle", bytes => Flip(bytes, Used(bytes) / 2 * 8)),
        ("flipped at the end", bytes => Flip(bytes, (Used(bytes) - 1) * 8)),
    ];

    [Theory]
    [InlineData(true, 1000)]
    [InlineData(true, 30)]
    [InlineData(false, 1000)]
    [InlineData(false, 30)]
    public async Task Every_fault_in_every_file_is_detected_or_harmless(bool killed, int entriesPerSnapshot)
    {
        await using TestQuorum quorum = await FilledAsync(entriesPerSnapshot);
        string home = Path.GetDirectoryName(quorum.DirectoryOf(2))!;
        byte[] image = ImageCodec.Encode(quorum[2].Quorum.Image);

        // A copy of a running voter's files is what SIGKILL leaves.
        Dictionary<string, byte[]>? original = killed ? ReadAll(home) : null;
        await StopAsync(quorum);
        original ??= ReadAll(home);
        string statePath = Path.Combine(quorum.DirectoryOf(2), TermAndVote.FileName);
        TermAndVote promised = TermAndVote.Decode(original[statePath])!;

        foreach (string path in original.Keys.Where(path => Path.GetFileName(path) != "incarnation"))
        {
            foreach ((string name, Func<byte[], byte[]?> fault) in Faults)
            {
                Restore(home, original, path, fault);
                TestBroker voter = quorum.Start(2);
                await voter.OpeningEnds;
                string what = $"{path} {name}";
                if (voter.Quorum.IsVoter)
                {
                    Assert.True(Keeps(promised, statePath), what);
                    Assert.True(image.SequenceEqual(ImageCodec.Encode(voter.Quorum.Image)), what);
                }
                else
                {
                    Assert.NotEqual(Promises.FileName, Path.GetFileName(path));
                    Assert.True(voter.Quorum.Image.Index == 0, what);
                    Assert.True(
                        Path.GetExtension(path) == ".founders" || Directory.Exists($"{home}/damaged/metadata-0"), what);
                }

                await voter.KillAsync();
            }
        }
    }

    [Fact]
    public async Task No_flipped_bit_in_a_file_without_a_checksum_breaks_a_promise()
    {
        await using TestQuorum quorum = await FilledAsync(1000);
        string directory = (await quorum.LeaderAsync()).Options.Directory;
        await StopAsync(quorum);
        (string state, string checkpoint) = ($"{directory}/state", $"{directory}/checkpoint");

        // With an uncommitted tail, many flipped indexes are plausible.
        Promises promised = Promises.Decode(File.ReadAllBytes($"{directory}/promises"))! with { CommitIndex = 2 };
        File.WriteAllBytes($"{directory}/promises", promised.Encode());
        File.WriteAllBytes(checkpoint, new LogBounds(2, promised.LastIndex).Encode());
        Assert.True(Verifies(directory));

        foreach (string path in new[] { state, checkpoint })
        {
            byte[] original = File.ReadAllBytes(path);
            for (int bit = 0; bit < 8 * original.Length; bit++)
            {
                File.WriteAllBytes(path, Flip(original, bit));
                if (!Verifies(directory))
                    continue;

                LogBounds bounds = LogBounds.Decode(File.ReadAllBytes(checkpoint))!.Value;
                Assert.True(Keeps(promised.State, state), $"{path}, bit {bit}");
                Assert.True(bounds.Last >= promised.LastIndex && bounds.Committed <= 2, $"{path}, bit {bit}");
            }

            File.WriteAllBytes(path, original);
        }
    }

    [Fact]
    public async Task Files_of_a_version_without_promises_open_and_are_checked_against_each_other()
    {
        await using TestQuorum quorum = await FilledAsync(1000);
        await StopAsync(quorum);
        string directory = quorum.DirectoryOf(2);
        File.WriteAllBytes($"{directory}/promises", new Promises(TermAndVote.Initial, 999, 0, 0).Encode());
        Assert.True(Verifies(directory), "stale after a downgrade");
        File.Delete($"{directory}/promises");
        Assert.True(Verifies(directory));

        Dictionary<string, byte[]> original = ReadAll(directory);
        foreach (string file in new[] { "state", "checkpoint" })
        {
            foreach ((string name, Func<byte[], byte[]?> fault) in Faults[..5])
            {
                Restore(directory, original, $"{directory}/{file}", fault);
                Assert.False(Verifies(directory), $"{file} {name}");
            }
        }
    }

    [Fact]
    public async Task A_member_that_lost_all_metadata_files_does_not_bootstrap_again()
    {
        ClusterId joined = ClusterId.Empty;
        await using TestQuorum quorum = await TestQuorum.StartAsync(3, options => options with { Cluster = joined });
        joined = (await quorum.LeaderAsync()).Quorum.Image.ClusterId;
        await StopAsync(quorum);
        Directory.Delete(quorum.DirectoryOf(2), recursive: true);
        File.Delete(quorum.DirectoryOf(2) + ".founders");

        await quorum.Start(2).OpeningEnds;

        Assert.False(quorum[2].Quorum.IsVoter);
    }

    private static async Task<TestQuorum> FilledAsync(int entriesPerSnapshot)
    {
        TestQuorum quorum = await TestQuorum.StartAsync(
            3, options => options with { EntriesPerSnapshot = entriesPerSnapshot });
        long last = 0;
        for (int i = 0; i < Blocks; i++)
            last = await quorum.CommitAsync(Records.Numbered(i + 1));
        await quorum.UntilAllAsync(image => image.Index >= last);
        await quorum.UntilAsync(
            () => LogBounds.Decode(File.ReadAllBytes($"{quorum.DirectoryOf(2)}/checkpoint"))?.Committed >= last
                && Directory.GetFiles(quorum.DirectoryOf(2), "snapshot-*").Length <= 1);
        return quorum;
    }

    private static Task StopAsync(TestQuorum quorum) => Task.WhenAll(quorum.Brokers.Select(each => each.KillAsync()));

    private static bool Verifies(string directory)
    {
        using var files = new PosixFileSystem();
        try
        {
            new LogVerifier(files, directory).Run();
            return true;
        }
        catch (MetadataLogDamagedException)
        {
            return false;
        }
    }

    private static bool Keeps(TermAndVote promised, string path) =>
        TermAndVote.Decode(File.ReadAllBytes(path)) is { } state
        && (state.Term > promised.Term || (state.Term == promised.Term && (promised.Vote ?? state.Vote) == state.Vote));

    private static Dictionary<string, byte[]> ReadAll(string directory) =>
        Directory.GetFiles(directory, "*", SearchOption.AllDirectories).ToDictionary(path => path, File.ReadAllBytes);

    private static void Restore(
        string directory, Dictionary<string, byte[]> original, string faulty, Func<byte[], byte[]?> fault)
    {
        Directory.Delete(directory, recursive: true);
        foreach ((string path, byte[] bytes) in original)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if ((path == faulty ? fault(bytes) : bytes) is { } content)
                File.WriteAllBytes(path, content);
        }
    }

    private static int Used(byte[] bytes) => bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    private static byte[] Flip(byte[] bytes, int bit)
    {
        byte[] flipped = [.. bytes];
        flipped[bit / 8] ^= (byte)(1 << (bit % 8));
        return flipped;
    }
}
