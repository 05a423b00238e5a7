using Broker.HttpApi.Errors;
using Broker.Server.Http;
using Broker.Server.Security;

namespace Broker.HttpApi.Pipeline;

/// <summary>
/// Limits the requests in progress. One that waits for records gives up its turn for a place among the waiting, which
/// have limits of their own, so idle workers cannot keep other requests out. Thread-safe.
/// </summary>
internal sealed class RequestAdmission(HttpApiLimits limits)
{
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _turns = new(limits.MaxConcurrentRequests);
    private readonly Lock _gate = new();
    private readonly Dictionary<Principal, int> _waiting = [];
    private int _allWaiting;
    private int _admin;

    public HttpApiLimits Limits => limits;

    public async ValueTask EnterAsync(CancellationToken token)
    {
        if (!await _turns.WaitAsync(TurnTimeout, token))
        {
            throw ProblemException.Overloaded(
                $"This broker is at its limit of {limits.MaxConcurrentRequests} concurrent HTTP requests.");
        }
    }

    /// <summary>Counts a request that has its turn as administrative, until <see cref="EndAdmin"/>.</summary>
    public void BeginAdmin(int limit)
    {
        lock (_gate)
        {
            if (_admin >= limit)
                throw ProblemException.Overloaded($"This broker is at its limit of {limit} admin requests.");
            _admin++;
        }
    }

    public void EndAdmin()
    {
        lock (_gate)
            _admin--;
    }

    /// <summary>Exchanges the request's turn for places. If that throws, it keeps its turn.</summary>
    public void BeginWait(Principal user, int places)
    {
        lock (_gate)
        {
            int own = _waiting.GetValueOrDefault(user);
            string? full = own >= limits.MaxWaitingPerUser ? $"{user} is at the limit of {limits.MaxWaitingPerUser}"
                : _allWaiting >= limits.MaxWaiting ? $"This broker is at its limit of {limits.MaxWaiting}"
                : null;
            if (full is not null)
                throw ProblemException.Overloaded($"{full} HTTP requests that wait for records.");
            (_waiting[user], _allWaiting) = (own + places, _allWaiting + places);
        }

        _turns.Release();
    }

    /// <param name="places">0 if the request still has its turn.</param>
    public void Leave(Principal user, int places)
    {
        if (places == 0)
        {
            _turns.Release();
            return;
        }

        lock (_gate)
        {
            _allWaiting -= places;
            if ((_waiting[user] -= places) == 0)
                _waiting.Remove(user);
        }
    }
}
