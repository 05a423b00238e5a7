using Broker.Workflows.Migration.Records;
using Xunit;

namespace Broker.Cli.Tests.Migration.Records;

public sealed class UncopiedTailTests
{
    [Theory]
    [InlineData("a3 b4", "a3 b4 z9", 1, null, false)]
    [InlineData("a3 . .", "a3", 2, null, false)]
    [InlineData("a3 b4", "a3", 1, 1, true)]
    [InlineData("a3 b4 c5 d6", "a3 b4 y8 z9", 3, 2, true)]
    [InlineData("a3 b4 c5 d6 e7", "_ _ _ d6 z9", 9, 4, true)]
    [InlineData("a3 b4", "_ _ z9", 1, 1, false)]
    [InlineData("_ _ _", "a3", 2, 1, true)]
    public async Task The_tail_starts_after_the_last_record_that_was_copied(
        string source, string target, long limit, int? offset, bool isCertain) => Assert.Equal(
        offset is null ? null : new(offset.Value, isCertain),
        await UncopiedTail.FindAsync(MemoryLog.Pair(source, target), limit));
}
