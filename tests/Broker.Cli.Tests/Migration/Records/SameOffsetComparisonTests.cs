using Broker.Workflows.Migration.Records;
using Xunit;

namespace Broker.Cli.Tests.Migration.Records;

public sealed class SameOffsetComparisonTests
{
    [Theory]
    [InlineData(false, "a3 . b4", "a3 . b4", null)]
    [InlineData(false, "_ _ c5", "a3 b4 c5", null)]
    [InlineData(false, "a3 b4", "a3", "source offset 1 on are not copied")]
    [InlineData(false, "a3 b4 c5", "a3 . c5", "source offset 1 is missing")]
    [InlineData(false, "a3 b4", "a3 .", "source offset 1 is missing")]
    [InlineData(false, ". a4", "a3 a4", "target offset 0 is not in the source")]
    [InlineData(false, "a3", "b3", "key, value or headers")]
    [InlineData(true, ". . a5", "a3 a4 a5", null)]
    [InlineData(true, ". . b5", "a3 A4 b5", null)]
    [InlineData(true, ". b4", "?3 b4", null)]
    [InlineData(true, ". b4 a5", "a3 b4", "source offset 2 on are not copied")]
    [InlineData(true, ". . b5", "a3 . b5", "target offset 0 is not in the source")]
    [InlineData(true, "a3 . b5", "a3 a4 b5", "target offset 1 is not in the source")]
    [InlineData(true, "a3", "a3 A4", "target offset 1 is not in the source")]
    public async Task Only_the_source_s_deletions_excuse_a_difference(
        bool isCompacted, string source, string target, string? expected)
    {
        Mismatch? found = (await SameOffsetComparison.RunAsync(MemoryLog.Pair(source, target, isCompacted))).Mismatch;

        if (expected is null)
            Assert.Null(found);
        else
            Assert.Contains(expected, found?.Message);
    }

    [Theory]
    [InlineData(". b4 a5")]
    [InlineData("_ b4")]
    public async Task A_record_may_be_removed_after_the_bounds_were_read(string later)
    {
        LogPair pair = MemoryLog.Pair(". b4", "a3 b4", isCompacted: true) with
        {
            ReopenSource = () => Task.FromResult<RecordLog>(MemoryLog.Parse(later, isCompacted: true)),
        };

        Assert.Equal(new(1) { OnlyInTarget = 1 }, await SameOffsetComparison.RunAsync(pair));
    }
}
