using System.Diagnostics;
using Broker.Testing;
using Microsoft.CodeAnalysis;
using Xunit;

namespace Broker.Documented.Tests;

/// <summary>The frozen C# compiles against this version's SDK, and the first programs that a user writes run.</summary>
[Trait("Tier", "Default")]
public sealed class ProgramTests
{
    public static TheoryData<string> Programs =>
        [.. FrozenProgram.All.Where(program => program.IsCompiled).Select(program => program.Name)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Every_snippet_and_source_file_belongs_to_a_program() => Assert.DoesNotContain(
        FrozenManual.Blocks.Where(block => block.Language == "csharp").Select(block => block.Id)
            .Concat(FrozenManual.Files.Keys.Where(path => path.EndsWith(".cs", StringComparison.Ordinal))),
        source => FrozenProgram.Of(source) is null);

    [Theory]
    [MemberData(nameof(Programs))]
    public void The_program_compiles(string name) => Breaks.None(
        from problem in FrozenProgram.Of(name)!.Compile().GetDiagnostics(Token)
        where problem.Severity == DiagnosticSeverity.Error
        select $"{problem}");

    [Theory]
    [InlineData("README.md", "en: Hello")]
    [InlineData("src/README.md", "en: Hello")]
    [InlineData("docs/develop/sdk-testing.md", null)]
    public async Task The_first_snippet_runs(string page, string? firstLine)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync("greetings", 1, Token);
        using var folder = new ScratchFolder();
        string program = folder.PathOf("Frozen.dll");
        Compilation compiled = FrozenProgram.Of(page)!.Compile(cluster.BootstrapServers);
        Assert.True(compiled.Emit(program, cancellationToken: Token).Success);

        string suite = Path.Combine(AppContext.BaseDirectory, "Broker.Documented.Tests");
        string[] arguments =
            ["exec", "--depsfile", $"{suite}.deps.json", "--runtimeconfig", $"{suite}.runtimeconfig.json", program];
        using Process process =
            Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        try
        {
            Assert.Equal(firstLine, await process.StandardOutput.ReadLineAsync(Token));
            // The README's consumer never ends.
            if (page == "README.md")
                return;

            await process.WaitForExitAsync(Token);
            Assert.Equal(0, process.ExitCode);
        }
        finally
        {
            process.Kill();
        }
    }
}
