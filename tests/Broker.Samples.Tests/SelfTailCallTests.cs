using System.Diagnostics;
using System.Runtime.InteropServices;
using ELFSharp.ELF;
using SelfTailCalls;
using Xunit;

namespace Broker.Samples.Tests;

/// <summary>The check that scripts/package applies to the native executable.</summary>
public sealed class SelfTailCallTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("broker-tail-calls-");

    [Theory]
    [InlineData(Machine.AMD64, "55 5d ebfc", true)] // push, pop, short jump
    [InlineData(Machine.AMD64, "4157 415f e9f7ffffff", true)] // push, pop, near jump
    [InlineData(Machine.AMD64, "50 4883c408 ebf9", true)] // push, add to rsp, jump
    [InlineData(Machine.AMD64, "55 5d eb10", false)] // a tail call to another method
    [InlineData(Machine.AMD64, "b05d ebfc", false)] // a loop whose constant looks like a pop
    [InlineData(Machine.AArch64, "fd7bbfa9 fd7bc1a8 feffff17", true)] // stp, ldp, b
    [InlineData(Machine.AArch64, "ff4300d1 ff430091 feffff17", true)] // subtract from sp, add to sp, b
    [InlineData(Machine.AArch64, "fd7bbfa9 fd7bc1a8 10000014", false)] // a tail call to another method
    [InlineData(Machine.AArch64, "00040091 ffffff17", false)] // a loop
    public void Only_a_jump_from_an_epilog_to_the_start_counts(Machine machine, string code, bool counts) =>
        Assert.Equal(counts, Epilogs.JumpToStart(machine, Convert.FromHexString(code.Replace(" ", ""))));

    [Theory]
    [Trait("Tier", "Default")]
    [InlineData("__managedcode", "first", 0, "0 of 2 methods")]
    [InlineData("__managedcode", "main", 1, "1 of 2 methods")]
    [InlineData("other", "main", 2, "no section __managedcode")]
    public async Task A_stripped_executable_is_checked(string section, string target, int exitCode, string text)
    {
        Requires.That(OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64, "Linux x64");
        Requires.Programs("gcc");
        File.WriteAllText($"{_folder}/app.s", $"""
            .section {section}, "ax"; .globl main
            first: .cfi_startproc; ret; .cfi_endproc
            main: .cfi_startproc; push %rbp; pop %rbp; jmp {target}; .cfi_endproc

            """);
        using var link = Process.Start("gcc", ["-s", "-z", "noexecstack", "-o", $"{_folder}/app", $"{_folder}/app.s"]);
        await link.WaitForExitAsync(TestContext.Current.CancellationToken);
        using var output = new StringWriter();

        Assert.Equal(exitCode, Command.Run($"{_folder}/app", output));
        Assert.Contains(text, output.ToString());
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
