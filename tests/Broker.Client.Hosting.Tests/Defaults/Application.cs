using System.Collections.Concurrent;
using Broker.Client.Queues;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests.Defaults;

/// <summary>A handler of every kind that notes each value, and then runs the test's function.</summary>
internal sealed class Application : IQueueHandler<string, string>, IRecordHandler<string, string>,
    IReplyHandler<string, string>
{
    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public ConcurrentQueue<string> Seen { get; } = [];

    public Func<string, CancellationToken, Task> Handle { get; init; } = (_, _) => Task.CompletedTask;

    public static Task<TestCluster> StartClusterAsync(int brokers = 1) => TestCluster.StartAsync(brokers, Token);

    public async Task<IHost> StartAsync(ClientOptions options, Action<BrokerBuilder> register)
    {
        IHost host = Build(options, register);
        await host.StartAsync(Token);
        return host;
    }

    public IHost Build(ClientOptions options, Action<BrokerBuilder> register)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services.AddSingleton(this).AddBroker(options));
        return builder.Build();
    }

    public Task HandleAsync(QueueRecord<string, string> record, CancellationToken token) =>
        HandleAsync(record.Record, token);

    public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken token)
    {
        Seen.Enqueue(record.Value!);
        return Handle(record.Value!, token);
    }

    async Task<string> IReplyHandler<string, string>.HandleAsync(
        ConsumedRecord<string, string> request, CancellationToken token)
    {
        await HandleAsync(request, token);
        return request.Value!;
    }
}
