using Broker.Client;
using Broker.Protocol;

namespace Broker.Workflows.Setup;

/// <summary>The creation, update or deletion of one resource.</summary>
internal sealed class Change(ResourceKind kind, Resource? current, Resource? wanted)
{
    public ResourceKind Kind => kind;

    public Resource? Current => current;

    public Resource? Wanted => wanted;

    public Resource Subject => wanted ?? current!;

    public string Name => Subject.Name;

    public ChangeAction Action =>
        current is null ? ChangeAction.Create : wanted is null ? ChangeAction.Delete : ChangeAction.Update;

    public Stage Stage { get; set; } = wanted is null ? Stage.Deletions : Stage.Resources;

    public List<Difference> Differences { get; init; } = [];

    /// <summary>What deleting the resource discards.</summary>
    public string? Loss { get; set; }

    public IEnumerable<string> Losses => Differences.Select(each => each.Loss).Append(Loss).OfType<string>().Distinct();

    public List<string> Warnings { get; } = [];

    /// <summary>The partitions that it adds, by topic. Known after validation.</summary>
    public Dictionary<string, int> NewPartitions { get; } = [];

    /// <summary>What is missing to apply a valid change, such as a password. The plan can still be shown.</summary>
    public string? Blocker { get; set; }

    public string? Error { get; set; }

    /// <summary>Whether the caller may be unable to read the cluster afterwards.</summary>
    public bool MayLockOut { get; set; }

    public bool IsApplied { get; set; }

    /// <summary>The field or config that the error is about, if that is known.</summary>
    public string? FailedKey { get; set; }

    /// <summary>The line of the value that the error is about, or else that of the resource.</summary>
    public int Line => FailedKey is { } key && Subject.Lines.TryGetValue(key, out int line) ? line : Subject.Line;

    public bool Differs(string key) => Differences.Exists(each => each.Key == key);

    public void Record(ErrorCode code, string? message, string? key = null)
    {
        if (code != ErrorCode.None && Error is null)
            (Error, FailedKey) = ($"{message ?? ErrorText.MessageFor(code)} ({ErrorText.NameOf(code)})", key);
    }

    /// <summary>Runs a request, and records the broker's refusal as this change's error.</summary>
    public async Task TryAsync(Func<Task> request)
    {
        try
        {
            await request();
        }
        catch (Exception e) when (e is RequestException or UsageException)
        {
            var refusal = e as RequestException;
            if (Error is null)
                (Error, FailedKey) = (refusal?.Summary ?? e.Message, refusal?.Cause?.Subject);
        }
    }

    public override string ToString() => kind.Label(Name);
}

/// <summary>A value before and after a change; null if it is not set.</summary>
internal sealed record Difference(string Key, string? From, string? To)
{
    /// <summary>What it discards, according to the <see cref="PlanReview"/>.</summary>
    public string? Loss { get; set; }
}

internal enum ChangeAction
{
    Create,
    Update,
    Delete,
}

/// <summary>The order of changes, such that stopping between any two discards nothing that the file keeps.</summary>
internal enum Stage
{
    /// <summary>Defaults and raised limits, which the resources may need.</summary>
    Preparations,
    Resources,
    Deletions,

    /// <summary>Lowered limits, and shorter default retention, from which topics may have to opt out first.</summary>
    Restrictions,

    /// <summary>They would refuse the earlier changes that discard data.</summary>
    Protections,

    /// <summary>ACLs, which may take away the caller's permission for the earlier stages.</summary>
    Access,

    /// <summary>The caller's own password.</summary>
    Login,
}
