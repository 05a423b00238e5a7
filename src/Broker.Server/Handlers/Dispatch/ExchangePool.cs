using Broker.Protocol;
using Broker.Storage;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>A bounded pool of message pairs. Thread-safe.</summary>
internal sealed class ExchangePool<TRequest, TResponse>
    where TRequest : class, IRequestFor<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    private const int MostKept = 128;

    private readonly StripedPool<Exchange<TRequest, TResponse>> _kept = new(MostKept);

    public Exchange<TRequest, TResponse> Rent() => _kept.TryTake() ?? new();

    public void Return(Exchange<TRequest, TResponse> exchange)
    {
        exchange.Reset();
        _kept.TryAdd(exchange);
    }
}
