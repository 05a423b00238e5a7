using Broker.Server.Extensions;
using Broker.Server.Network;

namespace Broker.Amqp;

/// <summary>Serves AMQP on a bound listener for one run of a broker.</summary>
internal sealed class AmqpExtension(IClientListener listener) : IBrokerExtension
{
    private readonly CancellationTokenSource _stop = new();
    private Task _served = Task.CompletedTask;

    public void Start(ExtensionHost host)
    {
        var amqp = new AmqpListener(listener, host);
        host.Run(async stopping =>
        {
            using CancellationTokenRegistration registration = stopping.Register(_stop.Cancel);
            await (_served = amqp.RunAsync(_stop.Token));

            // The listener stops before the broker does, and a task that ends early counts as a failure.
            await Task.Delay(Timeout.InfiniteTimeSpan, host.Time, stopping);
        });
    }

    public Task StopAsync()
    {
        _stop.Cancel();
        return _served;
    }

    public void Dispose() => listener.Dispose();
}
