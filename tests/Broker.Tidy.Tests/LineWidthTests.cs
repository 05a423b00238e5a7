using Xunit;

namespace Broker.Tidy.Tests;

public sealed class LineWidthTests
{
    private const int Columns = 120;

    [Fact]
    public void Lines_stay_within_their_columns() => Report.None(
        from file in Repository.Sources
        from at in Enumerable.Range(0, file.Lines.Length)
        where file.Lines[at].Length > Columns
        select $"{file.Path}:{at + 1}",
        $"a line has at most {Columns} columns");
}
