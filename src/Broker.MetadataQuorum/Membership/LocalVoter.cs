using System.Collections.Immutable;
using Broker.Model;
using Broker.Storage;

namespace Broker.MetadataQuorum;

// A broker's role in the quorum changes while it runs:
//   observer -> prepared   The leader offers membership. The broker creates an empty log and starts DotNext's node,
//                          which accepts entries, but neither campaigns nor counts towards a majority.
//   prepared -> voter      A committed configuration lists the broker.
//   voter -> observer      A committed configuration no longer lists it. The node stops, and its log is deleted.
// A committed configuration is valid whichever broker reports it. Status requests therefore exchange the newest known
// voter set, so that a broker that missed a change learns of it.

/// <summary>This broker's voter membership, if it has one, and the newest known voter set.</summary>
internal sealed class LocalVoter : IAsyncDisposable
{
    private readonly QuorumOptions _options;
    private readonly QuorumEnvironment _environment;
    private readonly ImageFeed _feed;
    private readonly QuorumBootstrap _foundation;
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly Lock _learning = new();
    private volatile Voter? _voter;
    private volatile VoterList _roll;
    private Task _leaving = Task.CompletedTask;
    private Task _adopting = Task.CompletedTask;
    private bool _isAdopting;
    private bool _isDisposed;

    public LocalVoter(QuorumOptions options, QuorumEnvironment environment, ImageFeed feed, QuorumBootstrap foundation)
    {
        _options = options;
        _environment = environment;
        _feed = feed;
        _foundation = foundation;
        _roll = new VoterList(VoterList.Configured, options.Voters.ToImmutableSortedSet());
        EarlyElection = new EarlyElection(options, environment, feed, this);
    }

    public EarlyElection EarlyElection { get; }

    /// <summary>The local Raft node; null on an observer. It has no vote while it is only prepared.</summary>
    public Voter? Voter => _voter;

    public bool HasVote => _voter is { HasVote: true };

    /// <summary>Has a vote and is not suspended.</summary>
    public bool IsActive => _voter is { HasVote: true, Gate.IsSuspended: false };

    /// <summary>Has a vote and is in contact with the leader, so the image comes from the local log.</summary>
    public bool HearsLeader => _voter is { HasVote: true, Gate.HearsLeader: true };

    public VoterList Roll => _roll;

    /// <summary>Starts the voter on its existing log. If the log is corrupt, the broker becomes an observer.</summary>
    /// <exception cref="StorageException">The log is corrupt, and this broker is the only voter.</exception>
    public async ValueTask OpenAsync(CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation);
        try
        {
            // The stored voters, not the configured ones, decide whether a corrupt log can be repaired.
            var stored = new VoterStore(_environment.Files, Voter.VotersPath(_options));
            stored.Load();
            Note(stored.Roll);
            Voter voter = Create();
            _voter = voter;
            await voter.StartAsync(cancellation);
        }
        catch (MetadataLogDamagedException damage)
        {
            if (_roll.Voters.SetEquals([_options.Self]))
            {
                throw new StorageException(
                    $"{damage.Message}. This is the only voter, so there is no other copy: restore it from a backup, "
                    + "or salvage it with 'broker recover'",
                    damage);
            }

            if (_voter is { } voter)
            {
                _voter = null;
                await voter.DisposeAsync();
            }

            _foundation.GiveUp(damage.Message);
        }
        finally
        {
            _gate.Release();
        }

        // A newer voter set may have arrived before there was a voter to adopt it.
        await LearnAsync(_roll, cancellation);
    }

    /// <summary>Prepares to become a voter. Returns null on success, or the reason for the refusal.</summary>
    public async ValueTask<string?> PrepareAsync(VoterOffer offer, CancellationToken cancellation)
    {
        ClusterId known = _feed.Image.ClusterId;
        if (known != offer.Cluster)
        {
            return known.IsEmpty
                ? "it has not joined a cluster yet: wait until it is an observer"
                : $"it belongs to cluster {known}";
        }

        await LearnAsync(offer.Roll, cancellation);
        await _gate.WaitAsync(cancellation);
        try
        {
            // A late offer must not lead to a vote with an empty log, under a newer voter set that lists this broker.
            if (_roll.Version > offer.Roll.Version)
            {
                return $"it has a newer voter set: {_roll}";
            }

            if (_voter is { HasVote: true })
            {
                return "its removal from the voters is still in progress: try again";
            }

            if (_isDisposed)
            {
                return "it is shutting down";
            }

            if (_voter is null)
            {
                await BeginAsync(offer, cancellation);
            }

            return null;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Accepts another broker's voter set if it is newer. Never waits for the disk.</summary>
    public void Learn(VoterList roll)
    {
        Note(roll);
        lock (_learning)
        {
            if (!_isAdopting && _voter?.Roll.Version < _roll.Version)
                (_isAdopting, _adopting) = (true, AdoptAsync());
        }
    }

    /// <summary>Like <see cref="Learn"/>, and waits until it is in force here, unless the disk is impaired.</summary>
    public async ValueTask LearnAsync(VoterList roll, CancellationToken cancellation)
    {
        Learn(roll);
        if (_voter is not { Gate.IsSuspended: true })
            await _adopting.WaitAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await _adopting;
        await _leaving;
        await _gate.WaitAsync();
        try
        {
            _isDisposed = true;
            if (_voter is { } voter)
                await voter.DisposeAsync();
        }
        finally
        {
            _gate.Release();
        }
    }

    // The gate keeps this apart from a voter that is starting or stopping, which would miss the change.
    private async Task AdoptAsync()
    {
        await PoolThread.EnterAsync();
        VoterList roll = _roll;
        await _gate.WaitAsync();
        try
        {
            if (!_isDisposed && _voter is { } voter)
                await voter.AdoptAsync(roll = _roll, CancellationToken.None);
        }
        catch (StorageFullException)
        {
            // The next survey tries again.
        }
        catch (Exception e)
        {
            _environment.Fail(e);
        }
        finally
        {
            _gate.Release();
        }

        await _leaving;
        lock (_learning)
            _isAdopting = false;
        if (_roll.Version > roll.Version)
            Learn(_roll);
    }

    private async ValueTask BeginAsync(VoterOffer offer, CancellationToken cancellation)
    {
        _foundation.Join(offer.Roll);
        Voter voter = Create();
        await voter.StartAsync(offer, cancellation);
        _voter = voter;
        _environment.Log.Prepared(offer.Roll.ToString());
    }

    private Voter Create() => new(_options, _environment, _feed, OnVotersSaved);

    // Called while the log waits, so it must not block.
    private void OnVotersSaved(VoterList before, VoterList roll)
    {
        Note(roll);
        bool voted = before.Voters.Contains(_options.Self);
        bool votes = roll.Voters.Contains(_options.Self);
        if (voted && !votes)
        {
            _leaving = LeaveAsync();
        }
        else if (!voted && votes)
        {
            _voter?.TellLeader();
        }
    }

    private async Task LeaveAsync()
    {
        await PoolThread.EnterAsync();
        await _gate.WaitAsync();
        try
        {
            if (!_isDisposed && _voter is { } voter)
            {
                _environment.Log.Left(_roll.ToString());
                _voter = null;
                await voter.DisposeAsync();
                _foundation.Leave();
            }
        }
        catch (Exception e)
        {
            _environment.Fail(e);
        }
        finally
        {
            _gate.Release();
        }
    }

    private void Note(VoterList roll)
    {
        lock (_learning)
        {
            VoterList before = _roll;
            if (roll.Version > before.Version)
            {
                _roll = roll;
                Tell(before, roll);
            }
        }
    }

    private void Tell(VoterList before, VoterList roll)
    {
        if (before.Version != VoterList.Configured)
        {
            _environment.Log.VotersChanged(before.ToString(), roll.ToString());
        }
        else if (!before.Voters.SetEquals(roll.Voters))
        {
            _environment.Log.VotersDiffer(before.ToString(), roll.ToString());
        }
    }
}
