using System.Diagnostics;
using System.Text;
using Broker.Amqp.Tests.Rabbit;
using Broker.Interop.Tests.Rabbit.Management;
using Broker.Testing;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Interop.Tests.Rabbit.Moving;

/// <summary>One RabbitMQ node as the source of all moves.</summary>
public sealed class MoveSource : IDisposable
{
    private readonly RabbitServer _rabbit = new() { HasPlugins = true };

    public void Dispose() => _rabbit.Dispose();

    internal async Task<ManagedServer> StartAsync() =>
        new(await _rabbit.GetPortAsync(), $"127.0.0.1:{_rabbit.ManagementPort}");
}

/// <summary>A new virtual host in RabbitMQ, and a new target cluster.</summary>
internal sealed class MoveServers(ManagedServer rabbit, string host, TestCluster target, IConnection source)
    : IAsyncDisposable
{
    private const int Killed = 128 + 9;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public ManagedServer Rabbit => rabbit;

    public string Host => host;

    public TestCluster Target => target;

    public IChannel Source { get; private init; } = null!;

    public string[] WithApi => ["--from-api", $"http://{rabbit.Http}"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<MoveServers> StartAsync(MoveSource fixture)
    {
        (ManagedServer rabbit, string host) = (await fixture.StartAsync(), $"{Guid.NewGuid():N}");
        await rabbit.OkAsync($"PUT vhosts/{host}");

        // A broker whose disk hangs keeps its leaderships, and so passes the checks of a move.
        TestCluster target = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, Amqp = true, Settings = { ["disk.stall.timeout.ms"] = "600000" } },
            Token);
        IConnection source = await rabbit.ConnectAsync(host);
        return new(rabbit, host, target, source) { Source = await source.CreateChannelAsync(new(true, true), Token) };
    }

    public static Dictionary<string, object?> Quorum(int? limit = null) => limit is null
        ? new() { ["x-queue-type"] = "quorum" }
        : new() { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = limit };

    public async Task DeclareAsync(string queue, Dictionary<string, object?>? arguments = null, bool autoDelete = false)
    {
        await Source.QueueDeclareAsync(queue, true, false, autoDelete, arguments, cancellationToken: Token);
        await DeclareInTargetAsync(queue, arguments, autoDelete);
    }

    public async Task DeclareInTargetAsync(
        string queue, Dictionary<string, object?>? arguments = null, bool autoDelete = false)
    {
        await using IConnection connection = await ConnectToTargetAsync();
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        await channel.QueueDeclareAsync(queue, true, false, autoDelete, arguments, cancellationToken: Token);
    }

    public Task PublishAsync(string queue, params IEnumerable<string> bodies) => Task.WhenAll(
        bodies.Select(body => Source.BasicPublishAsync("", queue, Encoding.UTF8.GetBytes(body), Token).AsTask()));

    public Task<IConnection> ConnectToTargetAsync() =>
        new ConnectionFactory { Uri = target[1].AmqpUrl, VirtualHost = "/" }.CreateConnectionAsync(Token);

    /// <summary>Removes the messages of the target's queue, and returns their bodies.</summary>
    public async Task<List<string>> DrainTargetAsync(string queue)
    {
        await using IConnection connection = await ConnectToTargetAsync();
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        List<string> bodies = [];
        while (await channel.BasicGetAsync(queue, autoAck: true, Token) is { } got)
            bodies.Add(Encoding.UTF8.GetString(got.Body.Span));
        return bodies;
    }

    public async Task<(int Code, string Output)> MoveAsync(params string[] options)
    {
        using Process move = Start(options);
        Task<string> output = move.StandardOutput.ReadToEndAsync(Token);
        Task<string> errors = move.StandardError.ReadToEndAsync(Token);
        try
        {
            await move.WaitForExitAsync(Token).WaitAsync(Limit, Token);
        }
        finally
        {
            move.Kill();
        }

        return (move.ExitCode, await output + await errors);
    }

    /// <summary>Kills a running move once a condition holds, and waits until its messages have returned.</summary>
    public async Task KillMoveAsync(string queue, Func<Task<bool>> isDue)
    {
        using Process move = Start(["--follow", "--queue", queue, "--accept-data-loss", queue]);
        Task<string> output = move.StandardOutput.ReadToEndAsync(Token);
        Task<string> errors = move.StandardError.ReadToEndAsync(Token);
        try
        {
            await Deadline.UntilAsync("the moment of the kill", Limit, async () => move.HasExited || await isDue());
        }
        finally
        {
            move.Kill();
        }

        await move.WaitForExitAsync(Token);
        Assert.True(move.ExitCode == Killed, $"The move exited with {move.ExitCode}: {await errors}{await output}");
        await Deadline.UntilAsync("the return", Limit, async () => await Source.ConsumerCountAsync(queue, Token) == 0);
    }

    public async ValueTask DisposeAsync()
    {
        await source.DisposeAsync();
        await target.DisposeAsync();
    }

    private Process Start(string[] options) => Process.Start(
        new ProcessStartInfo(
            Tree.Executable,
            [
                "migrate", "messages", "--from", rabbit.UrlOf(host), "--vhost", "/", "-b", target.BootstrapServers,
                .. options,
            ])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
}
