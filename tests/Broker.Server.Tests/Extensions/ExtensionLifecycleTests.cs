using System.Collections.Concurrent;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Extensions;

[Trait("Tier", "Default")]
public sealed class ExtensionLifecycleTests
{
    private readonly ConcurrentQueue<string> _steps = [];
    private readonly InvalidOperationException _failure = new("The extension failed.");
    private string? _failingStep;
    private bool _hasExtensions = true;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Extensions_start_in_the_order_of_their_ids_and_stop_in_reverse()
    {
        await using TestCluster cluster = await StartAsync();
        await cluster.CreateTopicAsync("orders", token: Token);
        await cluster[1].StopAsync();
        _steps.Clear();

        cluster[1].Start();
        await Task.WhenAny(cluster[1].Node.Ready, cluster[1].Exited).WaitAsync(Token);
        Assert.Equal("create a, create b, attach a, attach b, start a, start b", TakeSteps());

        await cluster[1].StopAsync();
        Assert.Null(await cluster[1].Exited);
        Assert.Equal("stop b, stop a, dispose b, dispose a", TakeSteps());
    }

    [Fact]
    public async Task A_failure_during_startup_ends_the_broker_and_disposes_the_extensions()
    {
        await using TestCluster cluster = await StartAsync();
        await cluster[1].StopAsync();
        _steps.Clear();

        foreach ((string step, string expected) in new[]
        {
            ("create b", "create a, create b, dispose a"),
            ("attach a", "create a, create b, attach a, dispose b, dispose a"),
            ("start a", "create a, create b, attach a, attach b, start a, dispose b, dispose a"),
        })
        {
            _failingStep = step;
            Assert.Same(_failure, await FailToStartAsync(cluster[1]));
            Assert.Equal(expected, TakeSteps());
        }

        _hasExtensions = false;
        cluster[1].Configure(new Dictionary<string, string> { ["amqp.bind"] = "127.0.0.1:0" });
        var refusal = Assert.IsType<ConfigurationException>(await FailToStartAsync(cluster[1]));
        Assert.Contains("amqp.bind: call WithAmqp()", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task<Exception?> FailToStartAsync(TestBroker broker)
    {
        broker.Start();
        await Task.WhenAny(broker.Node.Ready, broker.Exited).WaitAsync(Token);
        Assert.False(broker.Node.Ready.IsCompleted);
        return await broker.Exited;
    }

    private Task<TestCluster> StartAsync() => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = 1,
            ConfigureEnvironment = (_, environment) => !_hasExtensions ? WithoutAmqp(environment) : environment
                .WithExtension(ExtensionId.Amqp, _ => Create("b"))
                .WithExtension(ExtensionId.SchemaRegistry, _ => null)
                .WithExtension(ExtensionId.Tiering, _ => Create("a")),
        },
        Token);

    private static BrokerEnvironment WithoutAmqp(BrokerEnvironment environment) =>
        environment with { Extensions = environment.Extensions.Remove(ExtensionId.Amqp) };

    private Recorder Create(string name)
    {
        Record("create");
        return new Recorder(Record);

        void Record(string step)
        {
            _steps.Enqueue($"{step} {name}");
            if ($"{step} {name}" == _failingStep)
                throw _failure;
        }
    }

    private string TakeSteps()
    {
        string steps = string.Join(", ", _steps);
        _steps.Clear();
        return steps;
    }

    private sealed class Recorder(Action<string> record) : IBrokerExtension
    {
        private CancellationToken? _background;

        public void Attach(StorageHost host) => record(host.Replicas.Replicas.Any() ? "late attach" : "attach");

        public void Start(ExtensionHost host)
        {
            host.Run(stopping =>
            {
                _background = stopping;
                return Task.Delay(Timeout.Infinite, stopping);
            });
            record("start");
        }

        public Task StopAsync()
        {
            record(_background is { IsCancellationRequested: true } ? "late stop" : "stop");
            return Task.CompletedTask;
        }

        public void Dispose() => record(_background is { IsCancellationRequested: false } ? "leak" : "dispose");
    }
}
