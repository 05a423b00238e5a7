namespace Broker.Model;

/// <summary>
/// Recovers the cause of an error from a broker that sends only a text: release 1.4.0 during a rolling upgrade, or
/// Apache Kafka. Call it where a response without a reason is read. Release 1.4.0 reads these texts too, so this
/// release still sends them.
/// </summary>
internal static class UntypedErrors
{
    /// <summary>Null for any other text. Each is matched from its start, so a name in an error cannot match.</summary>
    public static ErrorCause? CauseOf(string? message) => message switch
    {
        null => null,
        "it is being promoted" => new(RefusalReason.Promoting),
        "The group has share.renew.acknowledge.enable=false."
            or "Renewing acquisition locks is not enabled for the group." => new(RefusalReason.RenewalDisabled),
        _ when Has(message, "'", "`broker protection remove ") => new(RefusalReason.Protected),
        _ when Has(message, "the queue is full: this partition would exceed ") => new(RefusalReason.LengthLimit),
        _ when Has(message, "is full. ") => new(RefusalReason.BacklogFull),
        _ when Has(message, "Dead-letter topic ", "' is full. ") || Has(message, "Offset ", "' is full. ") =>
            new(RefusalReason.BacklogFull, message.Split('\'')[1]),
        _ when Has(message, "another process of broker ", " is connected with a copy of the same data directory") =>
            new(RefusalReason.CopiedDirectory),
        _ => null,
    };

    private static bool Has(string message, string start, string part = "") =>
        message.StartsWith(start, StringComparison.Ordinal) && message.Contains(part, StringComparison.Ordinal);
}
