using System.Diagnostics;

namespace Broker.Client.Telemetry;

/// <summary>
/// Wraps each loop iteration in a <c>process</c> span. No member is async, and the span starts in <c>Current</c>,
/// because a change to <see cref="Activity.Current"/> inside an async method does not reach its caller.
/// </summary>
internal sealed class TracedRecords<TKey, TValue>(IAsyncEnumerable<ConsumedRecord<TKey, TValue>> records, string? group)
    : IAsyncEnumerable<ConsumedRecord<TKey, TValue>>
{
    public IAsyncEnumerator<ConsumedRecord<TKey, TValue>> GetAsyncEnumerator(CancellationToken token = default) =>
        new Enumerator(records.GetAsyncEnumerator(token), group);

    private sealed class Enumerator(IAsyncEnumerator<ConsumedRecord<TKey, TValue>> inner, string? group)
        : IAsyncEnumerator<ConsumedRecord<TKey, TValue>>
    {
        private Activity? _span;

        public ConsumedRecord<TKey, TValue> Current
        {
            get
            {
                _span ??= ClientTelemetry.StartProcess(inner.Current, group);
                return inner.Current;
            }
        }

        public ValueTask<bool> MoveNextAsync()
        {
            _span?.Dispose();
            _span = null;
            return inner.MoveNextAsync();
        }

        public ValueTask DisposeAsync()
        {
            _span?.Dispose();
            return inner.DisposeAsync();
        }
    }
}
