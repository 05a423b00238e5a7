using System.Text;
using Broker.SchemaRegistry.State;
using static Broker.SchemaRegistry.RegistryException;

namespace Broker.SchemaRegistry.Rules;

/// <summary>Finds what a request names, or throws <see cref="RegistryException"/>.</summary>
internal static class Lookup
{
    public const int MaxSubjectBytes = 512;

    public static void RequireSubject(RegistryState state, string subject, Deleted deleted)
    {
        if (state.LatestOf(subject, deleted) is null)
            throw NoSubject(subject);
    }

    public static SubjectVersion Version(RegistryState state, string subject, int version, Deleted deleted)
    {
        SubjectVersion latest = state.LatestOf(subject, deleted) ?? throw NoSubject(subject);
        return version == RegistryService.Latest ? latest
            : state.FindVersion(subject, version) is { } found && found.Matches(deleted) ? found
            : throw NoVersion(subject, version);
    }

    /// <summary>Checks the name of a subject that is about to be stored.</summary>
    public static void RequireValidName(string subject)
    {
        if (IsInContext(subject))
            throw new RegistryException(InvalidSubject, NoContexts);
        if (subject is "" or "*" || subject.Any(char.IsControl)
            || Encoding.UTF8.GetByteCount(subject) > MaxSubjectBytes)
        {
            throw new RegistryException(
                InvalidSubject, $"A subject has 1 to {MaxSubjectBytes} bytes, no control characters, and is not '*'.");
        }
    }
}
