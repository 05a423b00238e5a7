using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Decides the changes of a user's <see cref="FormerPasswords"/>.</summary>
internal static class PasswordPlanner
{
    public const int MaxOverlapping = 4;
    private const int MaxSpent = 16;

    /// <summary>Makes these credentials the user's current ones, and keeps the replaced ones working.</summary>
    /// <param name="configured">The password in a broker's settings, which a user without a stored one has.</param>
    public static Plan Rotate(
        ClusterImage image, string user, ImmutableArray<ScramCredential> next,
        params ImmutableArray<ScramCredential> configured)
    {
        if (RequireLevel(image, "Rotating a password") is { } tooOld)
            return tooOld;

        ScramCredential[] stored = [.. image.Access.CredentialsOf(user)];
        ScramCredential[] current = stored is [] ? [.. configured] : stored;
        if (current is [])
            return Plan.Refuse(RefusalReason.InvalidRequest, $"User '{user}' has no password to rotate.");
        if (!current.Select(SaltOf).SequenceEqual(next.Select(SaltOf)))
            return Plan.Refuse(RefusalReason.InvalidRequest, $"The password of '{user}' has just changed; try again.");
        if (stored.SequenceEqual(next))
            return Plan.Nothing;

        FormerPasswords former = image.Access.FormerOf(user);
        former = former with { Overlapping = [.. former.Overlapping.Concat(current).Except(next)] };
        return former.OverlapCount <= MaxOverlapping
            ? Plan.Of(new AccessChanged([], [], [], new(next)), former)
            : Plan.Refuse(
                RefusalReason.InvalidRequest,
                $"User '{user}' already has {MaxOverlapping} old passwords that work. Finish its rotation first.");

        static (string, int, int, string) SaltOf(ScramCredential each) =>
            (each.User, each.Mechanism, each.Iterations, each.Salt);
    }

    public static Plan FinishRotation(ClusterImage image, string user) =>
        image.Access.FormerOf(user) is { Overlapping.IsEmpty: false } former
            ? Plan.Of(former with { Overlapping = [] })
            : Plan.Nothing;

    public static Plan Spend(ClusterImage image, ScramCredential configured)
    {
        FormerPasswords former = image.Access.FormerOf(configured.User);
        return RequireLevel(image, "Retiring a configured password") is { } tooOld ? tooOld
            : former.Spent.Contains(configured) ? Plan.Nothing
            : Plan.Of(former with { Spent = [.. former.Spent.TakeLast(MaxSpent - 1), configured] });
    }

    /// <summary>Check it before a request is sent too, because an older metadata leader cannot decode it.</summary>
    public static Refusal? RequireLevel(ClusterImage image, string what) =>
        FeatureLevelPlanner.Require(image, FeatureLevel.FormerPasswords, what);
}
