using Xunit;

namespace Broker.Documented.Tests;

public sealed class UpgradeStepTests
{
    private const string Passage = "Remove `--old` from your scripts";
    private const string Changes = "1. Remove `--old` from\n   your scripts.";

    private readonly Dictionary<string, string> _files =
        new() { ["docs/a.md"] = "a --old\nb --old", ["b.md"] = "--old" };

    [Fact]
    public void A_step_edits_every_occurrence_in_its_files()
    {
        string text = $"# A comment.\n\nchangelog: {Passage}\nfile: docs/\nfind:  --old\nreplace:\n";

        Assert.Single(UpgradeStep.Parse(text)).Apply(_files, Changes);

        Assert.Equal(["a\nb", "--old"], _files.Values);
    }

    [Theory]
    [InlineData("Remove `--old` from your files", "--old", "no such passage")]
    [InlineData("Remove", "--old", "at least")]
    [InlineData(Passage, "--older", "no such file")]
    public void A_step_needs_its_passage_and_its_text(string passage, string find, string problem)
    {
        UpgradeStep step = new(passage, "*", find, "");

        Assert.Contains(problem, Assert.Throws<InvalidDataException>(() => step.Apply(_files, Changes)).Message);
    }

    [Fact]
    public void A_step_without_a_passage_is_refused() =>
        Assert.Throws<FormatException>(() => UpgradeStep.Parse("file: *\nfind: a\nreplace: b\n"));
}
