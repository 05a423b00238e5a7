using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The work that the owner must do after one or more inputs. The owner reuses the object, so its contents are valid
/// until the next <see cref="RaftCore.TakeReady"/>. The work is safe in any order, because the core holds back each
/// message until the state that it depends on is reported durable.
/// </summary>
internal sealed class Ready
{
    /// <summary>
    /// The term and vote to persist. Call <see cref="RaftCore.HardStatePersisted"/> afterwards. A later value
    /// supersedes an earlier one.
    /// </summary>
    public HardState? HardState { get; internal set; }

    /// <summary>Messages that may be sent immediately.</summary>
    public List<RaftMessage> Messages { get; } = [];

    /// <summary>
    /// The index at which to append a no-op entry; then call <see cref="RaftCore.Appended"/>. A leader needs one at the
    /// start of its term (§6.4), and as the barrier for an abstaining follower.
    /// </summary>
    public LogIndex? NoOp { get; internal set; }

    /// <summary>
    /// A configuration entry to append before any proposal or other input; then call <see cref="RaftCore.Appended"/>.
    /// </summary>
    public ConfigurationEntry? Configuration { get; internal set; }

    /// <summary>The new commit index, or null if it has not advanced.</summary>
    public LogIndex? Commit { get; internal set; }

    /// <summary>The leader has just committed the first entry of its term, and may now serve reads (§6.4).</summary>
    public bool LeaderReady { get; internal set; }

    /// <summary>The role, the term or the known leader may have changed.</summary>
    public bool RoleChanged { get; internal set; }

    /// <summary>The replica has caught up and no longer abstains. The owner must persist that.</summary>
    public bool Readmitted { get; internal set; }

    /// <summary>
    /// The replica must install a snapshot from the leader (§5.1), because appends cannot repair its log. The log then
    /// restarts after this index, or after a later one that the leader chooses. Repeated until that is done.
    /// </summary>
    public LogIndex? BeginAnew { get; internal set; }

    /// <summary>The results of <see cref="RaftCore.ReadIndex"/> requests.</summary>
    public List<ReadState> Reads { get; } = [];

    internal void Clear()
    {
        HardState = null;
        Messages.Clear();
        NoOp = null;
        Configuration = null;
        Commit = null;
        LeaderReady = false;
        RoleChanged = false;
        Readmitted = false;
        BeginAnew = null;
        Reads.Clear();
    }
}
