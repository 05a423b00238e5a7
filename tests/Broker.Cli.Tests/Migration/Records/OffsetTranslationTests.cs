using Broker.Workflows.Migration.Records;
using Xunit;

namespace Broker.Cli.Tests.Migration.Records;

public sealed class OffsetTranslationTests
{
    /// <param name="expected">The results for the offsets from 0 on; ~ is inexact, and - impossible.</param>
    [Theory]
    [InlineData("a3 . . b4 .", "a3 b4 .", false, "0 1 1 1 3 3 -")]
    [InlineData("x3 x3 . x3", ". x3 x3 x3", false, "1 2 3 3 4")]
    [InlineData("x3 x3 x3", "x3 x3", false, "- ~0 ~1 ~2")]
    [InlineData("_ _ x3 y4", "x3 x3 x3 y4", false, "~2 ~2 2 3 4")]
    [InlineData("a3 b4 c5", "a3", false, "0 1 ~1 ~1")]
    [InlineData("a3 b4", "", false, "- - -")]
    [InlineData("a3 b4 c5", "a3 b4 b4 c5", false, "- 2 3 4")]
    [InlineData("a3 b4", "a3 b4 a3", false, "~0 ~1 ~2")]
    [InlineData("a3 b4 c5", "a3 c5", false, "- - 1 2")]
    [InlineData("a3", "a3 . z9", false, "0 2")]
    [InlineData("a1 b4", "_ b4", false, "- 1 2")]
    [InlineData("a1 b2", "_ _", false, "- - 2")]
    [InlineData("_ _", "a3 . b4 .", false, "~4 ~4 4")]
    [InlineData("_", "a3 b4", false, "- -")]
    [InlineData("", "z9", false, "0")]
    [InlineData("c2 . b4 a5 b6", "c2 a3 . . a5 b6", true, "0 4 4 4 5 6")]
    [InlineData("a3 b4 c5", "a3 . c5", true, "- - 2 3")]
    [InlineData("b1 a1 A2", "b1 . .", true, "0 3 3 3")]
    public async Task An_offset_is_exact_or_has_a_problem(string source, string target, bool compacts, string expected)
    {
        var found = await OffsetTranslation.RunAsync(
            MemoryLog.Pair(source, target, compacts), expected.Split(' ').Select((_, index) => (long)index));

        Assert.Equal(expected, string.Join(' ', found.Values.Select(each =>
            each.Offset is null ? "-" : each.Problem is null ? $"{each.Offset}" : $"~{each.Offset}")));
    }

    [Theory]
    [InlineData(10, null)]
    [InlineData(9000, 2L)]
    public async Task Records_that_are_newer_than_the_copy_are_not_skipped(long copiedAt, long? expected)
    {
        LogPair pair = MemoryLog.Pair("_ _ _", "a3 z9000") with { Mirrored = MemoryLog.At(2, copiedAt) };

        Assert.Equal(expected, (await OffsetTranslation.RunAsync(pair, [3]))[3].Offset);
    }

    [Fact]
    public async Task Random_histories_with_identical_records_translate_to_the_same_record()
    {
        for (int seed = 0; seed < 1000; seed++)
        {
            Random random = new(seed);
            (bool compacts, bool lags, int time) = (seed % 2 == 0, seed % 3 == 0, 3);
            string[] history =
                [.. Enumerable.Range(0, 30).Select(_ => $"{"abcA"[random.Next(4)]}{time += random.Next(4) / 3}")];
            int copied = lags ? random.Next(1, history.Length) : history.Length;
            int deleted = compacts ? 0 : random.Next(30);
            var (source, originals) = Store(history, random, compacts, deleted);
            var (target, copies) = Store(history[..copied], random, compacts, deleted: 0);
            LogPair pair = new(source, target) { Mirrored = MemoryLog.At(originals[copied - 1]) };

            // A deleted series that the first records repeat looks exactly like MirrorMaker's duplicates.
            bool isAmbiguous = deleted < 29 && history.AsSpan().IndexOf(history.AsSpan(deleted, 2)) < deleted;
            Mismatch? mismatch = (await new LogComparison(pair).RunAsync()).Mismatch;
            Assert.True(mismatch is null ? !lags : lags || isAmbiguous, $"seed {seed}: {mismatch?.Message}");
            foreach (var (at, found) in await OffsetTranslation.RunAsync(pair, source.Records.Select(r => r.Offset)))
            {
                long expected = source.Records.Where(each => each.Offset >= at)
                    .Select(each => originals.IndexOf(each.Offset)).Where(n => n < copied).Select(n => copies[n])
                    .FirstOrDefault(offset => target.Records.Any(each => each.Offset == offset), target.End);
                bool isRight = found.Problem is null ? found.Offset == expected : lags && !(found.Offset > expected);
                Assert.True(isRight, $"seed {seed}: offset {at} should be {expected}, but is {found}");
            }
        }
    }

    private static (MemoryLog Log, List<long> Offsets) Store(
        string[] history, Random random, bool compacts, int deleted)
    {
        (List<string> words, List<long> offsets, int cleaned) =
            ([], [], compacts ? random.Next(history.Length + 1) : 0);
        foreach ((int index, string word) in history.Index())
        {
            bool isObsolete = history.Take(cleaned).Skip(index + 1)
                .Any(later => later.StartsWith(word[..1], StringComparison.OrdinalIgnoreCase));
            offsets.Add(words.Count);
            words.Add(index < deleted ? "_" : isObsolete ? "." : word);
            words.AddRange(Enumerable.Repeat(index < deleted ? "_" : ".", random.Next(4) / 3));
        }

        return (MemoryLog.Parse(string.Join(' ', words), compacts), offsets);
    }
}
