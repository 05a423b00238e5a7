using System.Diagnostics;

namespace Broker.Client.Telemetry;

/// <summary>
/// Wraps each loop iteration in a <c>process</c> span. No member is async, and the span starts in <c>Current</c>,
/// because a change to <see cref="Activity.Current"/> inside an async method does not reach its caller.
/// </summary>
internal sealed class TracedRecords<T>(IAsyncEnumerable<T> records, Func<T, Activity?> start)
    : IAsyncEnumerable<T>
{
    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken token = default) =>
        new Enumerator(records.GetAsyncEnumerator(token), start);

    private sealed class Enumerator(IAsyncEnumerator<T> inner, Func<T, Activity?> start)
        : IAsyncEnumerator<T>
    {
        private Activity? _span;

        public T Current
        {
            get
            {
                _span ??= start(inner.Current);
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
