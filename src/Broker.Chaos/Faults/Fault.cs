using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults;

/// <summary>One way to break a cluster. It begins and ends by turns; several are on at the same time.</summary>
internal abstract class Fault
{
    /// <summary>The result of <see cref="BeginAsync"/> when the fault found nothing to act on.</summary>
    public const string NoEffect = "no effect: there is no target yet";

    /// <summary>As the command line and the history name it.</summary>
    public abstract string Name { get; }

    /// <summary>What it does, for --help.</summary>
    public abstract string Description { get; }

    /// <summary>At whom it is aimed; one of these by chance.</summary>
    public virtual IReadOnlyList<Aim> Aims => AtBrokers;

    /// <summary>Every way to choose brokers.</summary>
    public static IReadOnlyList<Aim> AtBrokers { get; } =
        [.. Enum.GetValues<Aim>().Where(aim => aim is not (Aim.Clients or Aim.Program))];

    /// <summary>What the machine must provide.</summary>
    public virtual Needs Needs => Needs.None;

    /// <summary>Nothing else may be broken from its begin to its end.</summary>
    public virtual bool IsAlone => false;

    /// <summary>It acts only on processes and the store, and so at whichever site is active.</summary>
    public virtual bool FollowsSites => false;

    /// <summary>A cluster works, if slowly, while all brokers have it: it can be on during a whole run.</summary>
    public virtual bool IsBearable => false;

    /// <summary>It outlasts the recovery limit: otherwise its end would hide a cluster that never fails over.</summary>
    public virtual bool IsSustained => false;

    /// <summary>If set, a schedule uses this duration instead of a random one.</summary>
    public virtual TimeSpan? UsualDuration => null;

    /// <summary>Whether a schedule leaves it out for now, because it does not apply.</summary>
    public virtual bool IsSkipped(Rig rig) => false;

    /// <summary>
    /// The number of brokers that cannot count toward a healthy majority while it is active. They are among its
    /// victims, unless there are more of them. Read before and after <see cref="BeginAsync"/>.
    /// </summary>
    public virtual int Impairs(int victims, int brokers) => victims;

    /// <summary>The links that cannot count toward a healthy majority. Read after <see cref="BeginAsync"/>.</summary>
    public virtual IReadOnlyCollection<Link> BrokenLinks => [];

    /// <summary>Before the brokers start for the first time: what the fault needs under them.</summary>
    public virtual Task PrepareAsync(Rig rig) => Task.CompletedTask;

    /// <returns>What was done to whom beyond the victims' names; empty where they say it all.</returns>
    public abstract Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice);

    /// <summary>Takes all of it back. Does nothing where nothing was begun.</summary>
    public abstract Task EndAsync(Rig rig);

    /// <summary>How much of it there was, counted until its end; empty where its begin has said it all.</summary>
    public virtual string Outcome => "";

    /// <summary>
    /// What the fault itself observed that proves the effect of its last injection, such as "12 responses were lost".
    /// Read after <see cref="EndAsync"/>. Null if it observed nothing: the report then looks for an effect in the
    /// history. Running a command or setting a rule is not an observation.
    /// </summary>
    public virtual string? Effect => null;

    /// <summary>
    /// An operation that the fault itself tried in its last injection, and that exceeded the recovery limit. Read after
    /// <see cref="EndAsync"/>.
    /// </summary>
    public string? Stall { get; protected set; }
}
