using System.Collections.Immutable;
using Broker.Model;
using Broker.Storage;
using MessagePack;

namespace Broker.MetadataQuorum;

// A cluster is bootstrapped once, by all of its configured voters together. Each requests the state of all others:
//   all are empty                               -> it bootstraps with exactly the incarnations that responded
//   some have bootstrapped, all including it    -> it adopts their list of founders (they were only faster)
//   one has bootstrapped without this           -> it becomes an observer: an earlier incarnation may have voted, and
//   incarnation, or observes a cluster             that vote is lost
//   the voter set has changed since bootstrap   -> the same; the configured voters may all be gone
//   a voter does not respond                    -> it retries
// The founders are recorded before the first vote, in a file outside the log's directory.

/// <summary>
/// Decides once per data directory whether this broker is a voter, and creates the log's first files.
/// </summary>
internal sealed class QuorumBootstrap
{
    private readonly QuorumOptions _options;
    private readonly QuorumEnvironment _environment;
    private readonly BootstrapFile _file;
    private readonly LogFiles _logFiles;
    private readonly Func<VoterList> _knownVoters;
    private volatile BootstrapState _standing;
    private volatile string? _obstacle;

    public QuorumBootstrap(QuorumOptions options, QuorumEnvironment environment, Func<VoterList> knownVoters)
    {
        _knownVoters = knownVoters;
        _options = options;
        _environment = environment;
        _file = new BootstrapFile(environment.Files, options);
        _logFiles = new LogFiles(environment.Files, options.Directory, environment.Time);
        _standing = new BootstrapState(BootstrapRole.Empty, options.Incarnation, ClusterId.Empty, []);
    }

    public BootstrapState BootstrapState => _standing;

    /// <summary>Why the cluster cannot be bootstrapped yet; null once that is decided.</summary>
    public string? Obstacle => _obstacle;

    /// <summary>True if this broker votes; its log's directory is then ready.</summary>
    public async ValueTask<bool> DecideAsync(CancellationToken cancellation)
    {
        bool votes = false;
        try
        {
            BootstrapRecord? note = _file.Read();
            votes = note?.Stage switch
            {
                VoterStage.Begun => MayVote(note),
                VoterStage.Left => false,
                _ => await MayFoundAsync(note, cancellation),
            };
        }
        catch (MetadataLogDamagedException damage) when (_options.Voters.Length > 1)
        {
            _environment.Log.VoteLost($"its bootstrap record is unreadable: {damage.Message}");
        }

        _obstacle = null;
        if (!votes)
        {
            _standing = _standing with { Kind = BootstrapRole.Follower };
        }

        return votes;
    }

    private bool MayVote(BootstrapRecord note)
    {
        string? lost = note.Incarnation != _options.Incarnation ? "with another data directory"
            : DirectoryContents.IsDeleted(_environment.Files, _options.Directory) ? "its log is missing"
            : null;
        if (lost is not null)
        {
            _environment.Log.VoteLost(lost);
            return false;
        }

        _standing = _standing with { Kind = BootstrapRole.InitialVoter, Founders = note.Founders };
        return true;
    }

    private async ValueTask<bool> MayFoundAsync(BootstrapRecord? note, CancellationToken cancellation)
    {
        if (note is null && _environment.Files.DirectoryExists(_options.Directory) && _logFiles.Exist)
        {
            _environment.Log.VoteLost("its bootstrap record is missing");
            return false;
        }

        // A record without founders means that a leader offered this broker membership, so the cluster exists.
        if (!_options.Voters.Contains(_options.Self) || note is { Founders.IsEmpty: true })
        {
            return false;
        }

        if (!_options.Cluster.IsEmpty)
        {
            _environment.Log.VoteLost("it has no metadata log");
            return false;
        }

        // Resume a bootstrap that was recorded but not finished. No peer has seen a different list of founders.
        ImmutableArray<InitialVoter>? founders = note is not null && note.Incarnation == _options.Incarnation
            ? note.Founders
            : await AgreeAsync(cancellation);
        if (founders is null)
        {
            return false;
        }

        Begin(founders.Value, new VoterList(0, [.. founders.Value.Select(founder => founder.Broker)]));
        return true;
    }

    /// <summary>
    /// Moves a corrupt log to damaged/ for inspection; the other voters have its content. This broker loses its vote,
    /// as if the log were missing.
    /// </summary>
    public void GiveUp(string damage)
    {
        string kept = KeptDirectories.MoveDamaged(_environment.Files, _options.Directory.TrimEnd('/'));
        _environment.Log.VoteLost($"its log is corrupt ({damage}) and was moved to {kept}");
        _standing = _standing with { Kind = BootstrapRole.Follower, Founders = [] };
    }

    /// <summary>Makes an empty log for a broker that is going to be added to these voters.</summary>
    public void Join(VoterList roll) => Begin([], roll);

    /// <summary>
    /// Gives up the vote and deletes the log. If this broker is added again, it starts with a new log.
    /// </summary>
    public void Leave()
    {
        _file.Write(new BootstrapRecord(VoterStage.Left, _options.Incarnation, []));
        DirectoryContents.Delete(_environment.Files, _options.Directory);
        _standing = _standing with { Kind = BootstrapRole.Follower, Founders = [] };
    }

    private async ValueTask<ImmutableArray<InitialVoter>?> AgreeAsync(CancellationToken cancellation)
    {
        string told = "";
        while (true)
        {
            SortedDictionary<BrokerId, BootstrapState> answers = await AskAllAsync(cancellation);
            foreach ((BrokerId peer, BootstrapState answer) in answers)
            {
                if (!Allows(answer))
                {
                    _environment.Log.FoundedWithout(peer);
                    return null;
                }
            }

            if (_knownVoters() is { Version: > 0 } roll)
            {
                _environment.Log.BootstrappedEarlier(roll.ToString());
                return null;
            }

            BrokerId[] missing =
                [.. _options.Voters.Where(voter => voter != _options.Self && !answers.ContainsKey(voter)).Order()];
            if (missing.Length == 0)
            {
                return answers.Values.FirstOrDefault(answer => answer.Kind == BootstrapRole.InitialVoter)?.Founders
                    ?? [.. answers.Select(answer => new InitialVoter(answer.Key, answer.Value.Incarnation))
                        .Append(new InitialVoter(_options.Self, _options.Incarnation))
                        .OrderBy(founder => founder.Broker)];
            }

            string waiting = string.Join(", ", missing);
            if (waiting != told)
            {
                _obstacle = $"bootstrapping the cluster needs all metadata voters; no response from {waiting}";
                _environment.Log.WaitsForFounders(told = waiting);
            }

            await Task.Delay(_options.RetryDelay, _environment.Time, cancellation);
        }
    }

    private bool Allows(BootstrapState other) => other.Kind switch
    {
        BootstrapRole.Empty => true,
        BootstrapRole.InitialVoter => other.Founders.Contains(new InitialVoter(_options.Self, _options.Incarnation)),
        _ => other.Cluster.IsEmpty,
    };

    private async ValueTask<SortedDictionary<BrokerId, BootstrapState>> AskAllAsync(CancellationToken cancellation)
    {
        byte[] question = PeerCodec.Question(QuorumRequest.BootstrapState);
        var answers = new SortedDictionary<BrokerId, BootstrapState>();
        foreach (BrokerId voter in _options.Voters.Where(voter => voter != _options.Self).Order())
        {
            ReadOnlyMemory<byte>? answer = await _environment.Channel.CallAsync(
                voter, question, _options.RequestTimeout, cancellation);
            try
            {
                if (answer is { IsEmpty: false } bytes)
                {
                    answers.Add(voter, PeerCodec.ReadStanding(bytes));
                }
            }
            catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
            {
                _environment.Log.Unreadable(voter, e);
            }
        }

        return answers;
    }

    private void Begin(ImmutableArray<InitialVoter> founders, VoterList roll)
    {
        IFileSystem files = _environment.Files;
        _file.Write(new BootstrapRecord(VoterStage.Noted, _options.Incarnation, founders));
        if (files.DirectoryExists(_options.Directory))
        {
            // Left by a bootstrap that never reached a vote, or by an earlier membership.
            DirectoryContents.Delete(files, _options.Directory);
        }

        files.CreateDirectory(_options.Directory);
        new VoterStore(files, Voter.VotersPath(_options)).Save(new VoterSet(roll.Voters), roll.Version);
        _logFiles.Create();
        files.FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(_options.Directory))!);
        _file.Write(new BootstrapRecord(VoterStage.Begun, _options.Incarnation, founders));
        _standing = _standing with { Kind = BootstrapRole.InitialVoter, Founders = founders };
    }
}
