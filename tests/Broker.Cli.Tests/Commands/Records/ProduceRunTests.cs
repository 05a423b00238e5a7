using Broker.Cli.Commands.Records;
using Broker.Cli.Input;
using Broker.Client;
using Xunit;

namespace Broker.Cli.Tests.Commands.Records;

public sealed class ProduceRunTests(CliFixture cli) : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    [Fact]
    public async Task The_count_after_an_interruption_includes_the_records_in_flight()
    {
        const int Lines = 30_000;
        CancellationToken token = TestContext.Current.CancellationToken;
        string topic = await cli.NewTopicAsync();
        await File.WriteAllLinesAsync(_file, Enumerable.Range(0, Lines).Select(line => $"{line}"), token);
        await using BrokerClient client = await cli.Cluster.ConnectAsync(token);
        using RegistryConnection registry = new(null, null, cli.Cluster.ClientOptions, client);
        RecordInput input = new([_file], InputFormat.Lines, new(new() { Topic = topic }), new(registry, topic));
        using CancellationTokenSource interruption = new();
        await using Producer producer = client.CreateProducer();
        ProduceRun run = new(producer, input, _ => interruption.Cancel())
        {
            InterruptTimeout = TimeSpan.FromMinutes(1),
        };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run.RunAsync(interruption.Token));
        await producer.FlushAsync(token);

        Assert.Equal((true, null), (run.IsComplete, run.Error));
        Assert.InRange(run.Acknowledged, 1, Lines - 1);
        CliResult read = await cli.RunAsync("consume", topic, "--from", "beginning", "-e");
        Assert.Equal(
            Enumerable.Range(0, (int)run.Acknowledged),
            read.Success().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse).Order());
    }

    public void Dispose() => File.Delete(_file);
}
