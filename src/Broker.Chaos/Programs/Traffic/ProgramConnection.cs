using Broker.Chaos.Network;
using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>
/// Forwards one connection of the program message by message, so that faults can act on each. The two directions run
/// concurrently. An <see cref="IOException"/> in either closes the connection.
/// </summary>
internal abstract class ProgramConnection(ProxiedConnection connection, int instance, ProgramTraffic traffic)
{
    private readonly Lock _writing = new();
    private Task _lastWrite = Task.CompletedTask;

    protected ProxiedConnection Connection => connection;

    protected int Instance => instance;

    protected ProgramTraffic Traffic => traffic;

    protected RecordTrail Trail => traffic.Trail;

    public Task ForwardAsync(CancellationToken token) =>
        ProxiedConnection.UntilEitherEndsAsync(ReadProgramAsync(token), ReadBrokerAsync(token));

    protected abstract Task ReadProgramAsync(CancellationToken token);

    protected abstract Task ReadBrokerAsync(CancellationToken token);

    /// <summary>Either direction may call it. Null stands for a message that no fault aims at.</summary>
    protected async Task SendToProgramAsync(Exchange? exchange, ReadOnlyMemory<byte> bytes, CancellationToken token)
    {
        if (exchange is not null)
        {
            exchange.IsDropped |= connection.LosesResponse();
            await traffic.PassAsync(exchange, token);
        }
        else if (connection.LosesResponse())
        {
            throw new IOException("a fault dropped the response");
        }

        Task write;
        lock (_writing)
            write = _lastWrite = WriteAfterAsync(_lastWrite);
        await write;
        if (exchange is { Records: > 0 })
            await traffic.PassAsync(new(instance, exchange.Name, Moment.Delivered), token);

        async Task WriteAfterAsync(Task previous)
        {
            await previous;
            await connection.Client.WriteAsync(bytes, token);
        }
    }
}
