using System.Collections.Concurrent;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests.Replies;

/// <summary>Replies with the request in upper case. Some requests select another behavior.</summary>
internal sealed class Echo : IReplyHandler<string, string>
{
    public const string Queue = "echo";

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public ConcurrentQueue<string?> Seen { get; } = [];

    /// <summary>The request "wait" waits for it.</summary>
    public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using CancellationTokenSource limit = new(Limit);
        while (!await condition())
            await Task.Delay(20, limit.Token);
    }

    /// <summary>The topics and groups of temporary queues, and of anything that a reply might have created.</summary>
    public static async Task<string[]> LeftoversAsync(TestCluster cluster)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        return
        [
            .. (await client.Admin.ListTopicsAsync(Token)).Where(each => !each.IsInternal).Select(each => each.Name)
                .Concat((await client.Groups.ListAsync(Token)).Groups.Select(each => each.Id))
                .Where(name => !name.Contains(Queue, StringComparison.Ordinal)),
        ];
    }

    public async Task<IHost> StartAsync(
        ClientOptions options, string queue = Queue, Action<BrokerBuilder>? configure = null,
        Func<Exception, bool>? retries = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        BrokerBuilder broker = builder.Services.AddSingleton(this).AddBroker(options).DeclareQueue(queue)
            .AddReplyHandler<string, string, Echo>(queue, handler => handler with { ShouldRetry = retries });
        configure?.Invoke(broker);
        IHost host = builder.Build();
        await host.StartAsync(Token);
        return host;
    }

    public async Task<string> HandleAsync(ConsumedRecord<string, string> request, CancellationToken token)
    {
        Seen.Enqueue(request.Value);
        if (request.Value == "wait")
            await Gate.Task.WaitAsync(token);
        return request.Value switch
        {
            "fail" => throw new InvalidDataException("no such product"),
            "flaky" when Seen.Count(each => each == "flaky") == 1 => throw new IOException("try again"),
            "nothing" => null!,
            "huge" => new('x', 6 << 20),
            var text => text!.ToUpperInvariant(),
        };
    }
}
