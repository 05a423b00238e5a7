using Broker.Workflows.Migration.Records;
using Xunit;

namespace Broker.Cli.Tests.Migration.Records;

public sealed class LogComparisonTests
{
    [Theory]
    [InlineData("", "", null)]
    [InlineData("a3 . . b4 .", "a3 b4", null)]
    [InlineData("a-1", "a9", null)]
    [InlineData("_ _ c5 d6", "a3 . b4 c5 d6", null)]
    [InlineData("_ _ _ d6", "a3 d6", null)]
    [InlineData("_ _", "a3 b4", null)]
    [InlineData("a1 b2 c3", "_ _ c3", null)]
    [InlineData("a1 b2", "_ _", null)]
    [InlineData("_ x3 x3 y4", "x3 x3 x3 y4", null)]
    [InlineData("x1 x1 x1 y4", "_ x1 x1 y4", null)]
    [InlineData("_ _ x3 x3", "x3 x3 . x3 x3", null)]
    [InlineData("_ _ x3 x3", "x3 x3 . x3", "identical records")]
    [InlineData("x3 x3 x3", "x3 x3", "source offset 2 on are not copied")]
    [InlineData("a1 b2", "", "source offset 0 on are not copied")]
    [InlineData("a1 b2", "_", "source offset 1 on are not copied")]
    [InlineData("_ _ c5", "a3", "source offset 2 on are not copied")]
    [InlineData("a1 b2 c3", "c3", "source offset 0 is missing")]
    [InlineData("a3 b4", "_ b4", "source offset 0 is missing")]
    [InlineData("_ b4 c5", "c5", "source offset 1 is missing")]
    [InlineData("a3 b4 c5", "a3 . c5", "source offset 1 is missing")]
    [InlineData("a3 b4 c5", "a3 b4 a3 b4 c5", "target offset 2 is a duplicate")]
    [InlineData("_ _ _ a3 b3 c3", "a3 b3 a3 b3 c3", "target offset 2 is a duplicate")]
    [InlineData("a3 .", "a3 z4", "target offset 1 is not in the source")]
    [InlineData("", "a3", "target offset 0 is not in the source")]
    [InlineData("a3 b3", "b3 a3", "key, value or headers")]
    [InlineData("A3", "a3", "key, value or headers")]
    [InlineData("a3", "a4", "timestamps")]
    public Task Only_retention_excuses_a_difference(string source, string target, string? expected) =>
        CheckAsync(MemoryLog.Pair(source, target), expected);

    [Theory]
    [InlineData(". b4 a5 b6", "a3 . a5 b6", null)]
    [InlineData("x3 x3 x3 y4", ". . x3 y4", null)]
    [InlineData(". . b4", "a1 A2 b4", null)]
    [InlineData(". b4 .", "?3 b4 ?5", null)]
    [InlineData("b4 ?5", "b4", "not copied")]
    [InlineData("b1 a1 A2", "b1 . .", null)]
    [InlineData("b1 a4 A5", "b1 . .", "not copied")]
    [InlineData(". . b4", "a1 b4", "target offset 0")]
    [InlineData("a3 b4", ". b4", "source offset 0 is missing")]
    [InlineData("a3 a4 a5", "a3 a5", "source offset 1 is missing")]
    [InlineData("a1 A2 b4", "a1 . b4", "source offset 1 is missing")]
    [InlineData(". b4 a5", "a3 b4", "source offset 2 on are not copied")]
    [InlineData("a3 b4", "a3 a3 b4", "duplicate")]
    public Task Compaction_excuses_only_obsolete_records(string source, string target, string? expected) =>
        CheckAsync(MemoryLog.Pair(source, target, isCompacted: true), expected);

    [Theory]
    [InlineData(8, "identical records")]
    [InlineData(9, null)]
    public Task MirrorMaker_s_position_decides_between_identical_records(long position, string? expected) => CheckAsync(
        MemoryLog.Pair("_ _ _ _ _ _ _ _ _ x3", "x3") with { Mirrored = MemoryLog.At(position) },
        expected);

    [Theory]
    [InlineData(300, null)]
    [InlineData(30_000, "missing")]
    public Task Retention_by_size_excuses_only_a_full_log(long limit, string? expected) => CheckAsync(
        new(MemoryLog.Parse("a3 b4"), MemoryLog.Parse("_ b4") with { RetentionBytes = limit }), expected);

    [Theory]
    [InlineData("z3 b4 c5 d6 e7", null)]
    [InlineData("a3 b4 c5 e7", "source offset 3 is missing")]
    [InlineData("a3 b4 c5 d6 d6 e7", "duplicate")]
    [InlineData("a3", "source offset 1 on are not copied")]
    public async Task A_start_time_skips_only_earlier_records_that_were_copied(string target, string? expected) =>
        await CheckAsync(await MemoryLog.Pair("a3 b4 c5 d6 e7", target).SinceAsync(6), expected);

    [Fact]
    public void Keys_survive_the_move_to_a_file()
    {
        using KeyTable table = new(maxMemory: 20_000);
        KeyEntry[] entries =
            [.. Enumerable.Range(0, 3000).Select(n => new KeyEntry((uint)n * 12, n, KeyState.Present, default))];
        Array.ForEach(entries, table.Set);

        Assert.Equal(entries, entries.Select(entry => table.Get(entry.Key)));
        Assert.True(table.Get(1).IsEmpty);
    }

    private static async Task CheckAsync(LogPair pair, string? expected)
    {
        Mismatch? found = (await new LogComparison(pair).RunAsync()).Mismatch;
        if (expected is null)
            Assert.Null(found);
        else
            Assert.Contains(expected, found?.Message);
    }
}
