namespace Broker.Chaos.Clients.Killing;

/// <summary>One client from its begin to its end: its owner's doing, or that of whoever kills it. Any thread.</summary>
/// <param name="client">It.</param>
/// <param name="endsInCalls">
/// Whether it can end while it is asked something; otherwise it ends right behind that, and what it said is not heard.
/// </param>
/// <param name="end">Called when it is over.</param>
internal sealed class Life(IMortal client, bool endsInCalls, Action<Life> end) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _call = Task.CompletedTask;
    private bool _isOver;

    /// <exception cref="InDoubtException">It was killed before there was an answer.</exception>
    public async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        // The kill itself fails a call in flight, and that failure can reach WhenAny first.
        if (Begin(call) is { } answer && await Task.WhenAny(answer, _killed.Task) == answer
            && !_killed.Task.IsCompleted)
        {
            return await answer;
        }

        throw new InDoubtException("the client was killed");
    }

    /// <inheritdoc cref="CallAsync{T}"/>
    public Task CallAsync(Func<Task> call) => CallAsync(async () =>
    {
        await call();
        return true;
    });

    public async Task KillAsync()
    {
        if (End())
        {
            _killed.SetResult();
            if (!endsInCalls)
            {
                await Task.WhenAny(_call);
            }

            await client.DieAsync();
        }
    }

    public ValueTask DisposeAsync() => End() ? client.DisposeAsync() : ValueTask.CompletedTask;

    private Task<T>? Begin<T>(Func<Task<T>> call)
    {
        lock (_gate)
        {
            if (_isOver)
            {
                return null;
            }

            Task<T> answer = call();
            _call = answer;
            return answer;
        }
    }

    private bool End()
    {
        lock (_gate)
        {
            if (_isOver)
            {
                return false;
            }

            _isOver = true;
        }

        end(this);
        return true;
    }
}
