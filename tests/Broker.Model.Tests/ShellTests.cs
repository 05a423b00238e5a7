using System.Diagnostics;
using System.Text;
using Xunit;

namespace Broker.Model.Tests;

public sealed class ShellTests
{
    private static readonly string[] Visible =
    [
        "orders", "", " ", "two words", "it's", "\"", "$HOME", "$(echo a)", "`echo a`", "a;b", "a|b", "*", "~", "#",
        "{a,b}", "!!", "=ls", @"a\", @"\n", "größe", "😀", "''", "-", "--yes",
    ];

    private static readonly string[] Invisible = ["a\nb", "a\n", "\t1", "\u001b[2J", "\u202e7", "it's\r\\!", "\u0085"];

    [Theory]
    [InlineData("sh", false)]
    [InlineData("bash", true)]
    public async Task A_shell_reads_each_quoted_word_as_it_was(string shell, bool hasInvisible)
    {
        Requires.Programs(shell);
        string[] words = hasInvisible ? [.. Visible, .. Invisible] : Visible;
        string line = $@"printf '%s\0' {string.Join(' ', words.Select(Shell.Quote))}";

        using Process process = Process.Start(new ProcessStartInfo(shell, ["-c", line])
        {
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.UTF8,
        })!;

        string printed = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Equal(words, printed.Split('\0')[..^1]);
        Assert.DoesNotContain(line, char.IsControl);
    }

    [Theory]
    [InlineData("jobs", "/", "broker queue reset jobs NEXT --vhost / -c key=jobs --yes")]
    [InlineData("a b", null, "broker queue reset 'a b' NEXT -c 'key=a b' --yes")]
    [InlineData("", "", "broker queue reset '' NEXT --vhost '' -c key= --yes")]
    [InlineData("-a", "-b c", "broker queue reset --vhost='-b c' -c key=-a --yes -- -a NEXT")]
    [InlineData("/?", "/h", "broker queue reset --vhost=/h -c 'key=/?' --yes -- '/?' NEXT")]
    public void A_command_keeps_names_apart_from_options(string name, string? host, string expected) =>
        Assert.Equal(expected, Shell.Command($"broker queue reset {name} NEXT --vhost {host} -c key={name} --yes"));

    [Fact]
    public void Repeated_options_and_flags_come_before_a_name_with_a_dash() => Assert.Equal(
        "broker queue create -c a=1 -c 'b=$2' --yes -- -q",
        Shell.Command($"broker queue create {"-q"} {new Shell.Repeated("-c", ["a=1", "b=$2"])} "
            + $"{new Shell.Flag("--force", false)} {new Shell.Flag("--yes", true)}"));
}
