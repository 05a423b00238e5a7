using Broker.Model;
using Broker.Model.Acls;
using Broker.SchemaRegistry.State;
using Broker.Server.Budgets;

namespace Broker.SchemaRegistry.Rules;

/// <summary>The changes of one batch, and the state that they would produce. One thread at a time.</summary>
internal sealed class Draft
{
    /// <summary>The ids that a lost cluster is assumed to have assigned at most, beyond one per second.</summary>
    public const int IdGap = 1_000_000;

    private readonly List<Change> _changes = [];
    private readonly long _maxBytes;

    /// <param name="now">Unix seconds.</param>
    public Draft(RegistryState state, ClusterId cluster, int recoveries, long now, long maxBytes)
    {
        // The gap grows with time, so that two restores of one backup do not assign the same ids either.
        Head head = state.Head;
        long gap = head.Cluster == cluster ? 0
            : head.Cluster.IsEmpty ? (long)recoveries * IdGap
            : IdGap + Math.Max(0, now - head.Time);
        int lastId = (int)Math.Min(head.LastId + gap, int.MaxValue);
        State = state.Apply(new(head with { LastId = lastId, Cluster = cluster, Time = now }));
        _maxBytes = maxBytes;
    }

    public RegistryState State { get; private set; }

    /// <summary>The subjects of one principal share their part of the reserve.</summary>
    public PrefixPrincipals? Principals { get; init; }

    /// <summary>Whether the current request may take a version from a subject for good.</summary>
    public Func<string, bool> MayRemoveFrom { get; set; } = _ => true;

    public bool IsEmpty => _changes.Count == 0;

    /// <summary>An upper bound of the size of the changes in the log.</summary>
    public long Bytes { get; private set; }

    /// <summary>Runs one request's changes. If they throw or exceed the limit, none of them remains.</summary>
    public T Run<T>(Func<Draft, T> plan)
    {
        (RegistryState before, int count, long bytes) = (State, _changes.Count, Bytes);
        try
        {
            T result = plan(this);
            return Fits(before, _changes.Skip(count)) ? result : throw new RegistryException(
                RegistryException.NotPermitted,
                $"The registry is full: it may use {_maxBytes} bytes. Permanently delete unused subjects, or raise "
                + "schema.registry.max.bytes and the brokers' memory. The limit is lower while memory is low.");
        }
        catch
        {
            (State, Bytes) = (before, bytes);
            _changes.RemoveRange(count, _changes.Count - count);
            throw;
        }
    }

    public void Put(RegistryRecord record) => Add(new(record));

    public void Remove(RegistryRecord record) => Add(new(record, IsRemoval: true));

    /// <exception cref="UncheckedRemovalException">The protections have not been checked for this subject.</exception>
    public void RequireRemovable(string subject)
    {
        if (!MayRemoveFrom(subject))
            throw new UncheckedRemovalException(subject);
    }

    public void UpdateHead(Head head) => State = State.Apply(new(head));

    /// <summary>The records of the batch.</summary>
    public (byte[] Key, byte[]? Value)[] Encode(Guid token) =>
        [.. _changes.Append(new(State.Head with { Count = State.Count, Token = token })).Select(RegistryCodec.Encode)];

    /// <summary>Above the limit, only subjects that have not filled the registry may grow.</summary>
    private bool Fits(RegistryState before, IEnumerable<Change> changes)
    {
        if (State.Bytes <= Math.Max(_maxBytes, before.Bytes))
            return true;

        string? subject = changes.Select(change => change.Record switch
        {
            SubjectVersion version => version.Subject,
            SubjectConfig config => config.Subject,
            _ => null,
        }).FirstOrDefault(each => each is not null);
        if (subject is null)
            return false;

        string owner = FairShare.OwnerOf(subject);
        string? principal = PrincipalOf(subject);
        Dictionary<string, long> sizes = before.Subjects(principal is null ? owner.TrimEnd('*') : "", Deleted.Include)
            .Where(each => principal is null ? FairShare.OwnerOf(each) == owner : PrincipalOf(each) == principal)
            .AggregateBy(FairShare.OwnerOf, 0L, (sum, each) => sum + SizeOf(each)).ToDictionary();
        sizes.Remove(owner, out long own);
        long growth = State.Bytes - before.Bytes;
        long held = FairShare.HeldByPrincipal(own + sizes.Values.Sum(), sizes.Values.DefaultIfEmpty().Max(), growth);
        return FairShare.Allows(_maxBytes, before.Bytes, held, growth, isExisting: false);

        string? PrincipalOf(string name) => Principals?.Of(AclBinding.SubjectPrefix + name);

        long SizeOf(string name) => before.VersionsOf(name, Deleted.Include)
            .Sum(version => (long)version.Bytes + (before.Schemas.GetValueOrDefault(version.Id)?.Bytes ?? 0));
    }

    public void Add(Change change)
    {
        // A schema ends only with its last version, and a reader needs the permission of a subject that has it.
        if (change.Record is SubjectVersion version && State.FindVersion(version.Subject, version.Version) is { } old
            && (change.IsRemoval || old.Id != version.Id))
        {
            RequireRemovable(old.Subject);
        }

        State = State.Apply(change);
        Bytes += change.Record.Bytes;
        _changes.Add(change);
    }
}

/// <summary>Ends an attempt, so that the writer checks the protections before it plans the request again.</summary>
internal sealed class UncheckedRemovalException(string subject) : Exception
{
    public string Subject => subject;
}
