using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Cli.Tests;
using Broker.Testing;
using Xunit;

[assembly: AssemblyFixture(typeof(CliFixture))]

namespace Broker.Cli.Tests;

public sealed record CliResult(int Code, string Output, string Error)
{
    /// <summary>The output of a command that must have succeeded.</summary>
    public string Success()
    {
        Assert.True(Code == 0, $"exit code {Code}: {Error}");
        return Output;
    }

    /// <summary>The output of a command that must have succeeded and printed exactly one JSON document.</summary>
    public JsonNode Json() => JsonNode.Parse(Success())!;
}

/// <summary>Runs the executable against a shared broker. Input and output are Latin-1: a character per byte.</summary>
public sealed class CliFixture : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    /// <summary>The suite starts thousands of commands, which the native executable runs far more cheaply.</summary>
    public static string Executable => Environment.GetEnvironmentVariable("BROKER_EXECUTABLE") is { Length: > 0 } path
        ? path
        : Path.Combine(AppContext.BaseDirectory, "broker");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => Cluster = await TestCluster.StartAsync(
        new TestClusterOptions { Brokers = 1, Settings = { ["auto.create.topics.enable"] = "true" } });

    public async ValueTask DisposeAsync()
    {
        Exception? crash = Cluster[1].IsRunning ? null : await Cluster[1].Exited;
        await Cluster.DisposeAsync();
        Assert.True(crash is null, $"The broker exited unexpectedly: {crash}");
    }

    public async Task<string> NewTopicAsync(int partitions = 1)
    {
        string topic = $"t{Guid.NewGuid():N}";
        await Cluster.CreateTopicAsync(topic, partitions, Token);
        return topic;
    }

    public Task<CliResult> RunAsync(params string[] arguments) => PipeAsync("", arguments);

    public async Task<CliResult> PipeAsync(string input, params string[] arguments)
    {
        using Process process = Start(arguments);
        Task<string> output = process.StandardOutput.ReadToEndAsync(Token);
        Task<string> error = process.StandardError.ReadToEndAsync(Token);
        await process.StandardInput.BaseStream.WriteAsync(Encoding.Latin1.GetBytes(input), Token);
        process.StandardInput.Close();
        return new CliResult(await WaitForExitAsync(process), await output, WithoutWaits(await error));
    }

    /// <summary>On a busy machine, any command may report a wait.</summary>
    public static string WithoutWaits(string error) => string.Join(
        '\n', error.Split('\n').Where(line => !line.StartsWith(WaitNotices.Prefix, StringComparison.Ordinal)));

    public Process Start(params string[] arguments) => Process.Start(
        new ProcessStartInfo(Executable, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.Latin1,
            Environment = { ["BROKER_BOOTSTRAP"] = Cluster.BootstrapServers },
        })!;

    public static async Task<int> WaitForExitAsync(Process process)
    {
        try
        {
            await process.WaitForExitAsync(Token).WaitAsync(TimeSpan.FromSeconds(60), Token);
            return process.ExitCode;
        }
        finally
        {
            process.Kill();
        }
    }
}
