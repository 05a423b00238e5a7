using Xunit;

namespace Broker.Cli.Tests.Input;

/// <summary>Every command refuses input that it cannot read with exit code 2, and names the cause.</summary>
public sealed class InputFileTests(CliFixture cli) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("input-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("config check --config")]
    [InlineData("topic list --profile")]
    [InlineData("apply")]
    [InlineData("chaos verify --scenario")]
    [InlineData("chaos check")]
    public async Task A_file_in_windows_1252_is_refused(string command)
    {
        string file = Path.Combine(_folder, "saved.txt");
        File.WriteAllBytes(file, [.. "# Gr"u8, 0xFC, 0xDF, .. "e\n"u8]);

        Assert.Matches($"{file} is not UTF-8 text: line 1 .*save it as UTF-8", await RefusalAsync($"{command} {file}"));
    }

    [Fact]
    public async Task A_password_in_windows_1252_is_refused() =>
        Assert.Contains("standard input is not UTF-8", await RefusalAsync("user set app", "Gr\u00fc\u00dfe\n"));

    [Theory]
    [InlineData("config check --config", "exceeds 4 MiB")]
    [InlineData("topic list --profile", "exceeds 4 MiB")]
    [InlineData("apply", "exceeds 32 MiB")]
    [InlineData("chaos verify --scenario", "exceeds 1 MiB")]
    [InlineData("chaos check", "exceeds 8 GiB")]
    [InlineData("produce endless --file", @"line 1 exceeds \d+ MiB.* 0 records were written")]
    [InlineData("produce endless --input whole --file", @"exceeds \d+ MiB")]
    public async Task A_huge_file_is_refused(string command, string cause)
    {
        string file = Path.Combine(_folder, "sparse");
        using (FileStream sparse = File.Create(file))
            sparse.SetLength(9L << 30);

        Assert.Matches($"{file}.* {cause}", await RefusalAsync($"{command} {file}"));
    }

    [Fact]
    public async Task A_history_with_an_endless_line_is_refused()
    {
        File.WriteAllText(Path.Combine(_folder, "history.jsonl"), new string('a', 17 << 20));

        Assert.Contains("line 1 exceeds 16 MiB", await RefusalAsync($"chaos check {_folder}"));
    }

    [Theory]
    [InlineData("", "k{0}=1\n", "", "more than 2000 settings")]
    [InlineData("{", "\"k{0}\":1,", "}", "more than 2000 settings")]
    [InlineData("listeners=", "L{0}://:1,", "", "5000 list items")]
    [InlineData("{\"", "{0}", "\":{\"a\":1}}", "too long for a setting")]
    public async Task A_configuration_with_too_many_keys_is_refused(string start, string each, string end, string cause)
    {
        string file = Path.Combine(_folder, "many");
        IEnumerable<string> entries = Enumerable.Range(0, 200_000).Select(i => each.Replace("{0}", $"{i}"));
        File.WriteAllText(file, start + string.Concat(entries) + end);

        Assert.Contains(cause, await RefusalAsync($"config check --config {file}"));
    }

    [Fact]
    public async Task An_argument_that_starts_with_an_at_sign_is_not_a_file()
    {
        string topic = await cli.NewTopicAsync();

        (await cli.PipeAsync("a@to:b\n", "produce", topic, "--key-separator", "@to:")).Success();

        Assert.Equal("b\n", (await cli.RunAsync("consume", topic, "--from", "earliest", "-n", "1")).Success());
    }

    [Fact]
    public async Task Produce_warns_of_utf16_without_a_mark()
    {
        CliResult result = await cli.PipeAsync("a\0\n\0", "produce", await cli.NewTopicAsync());

        Assert.Contains("standard input, line 1: the line has NUL bytes", result.Error);
        result.Success();
    }

    private async Task<string> RefusalAsync(string command, string input = "")
    {
        CliResult result = await cli.PipeAsync(input, command.Split(' '));
        Assert.True(result.Code == 2, $"exit code {result.Code}: {result.Error}");
        return result.Error;
    }
}
