using Microsoft.CodeAnalysis;

namespace Broker.Client.Analyzers;

/// <summary>The diagnostics. Those that find lost records are warnings, and errors in the templates.</summary>
internal static class Rules
{
    public static readonly DiagnosticDescriptor AnalysisFailed = Rule(
        "BRK0000",
        "A call could not be analyzed",
        "The Broker.Client analyzer failed, and did not check this call: {0}",
        DiagnosticSeverity.Info);

    public static readonly DiagnosticDescriptor BufferingOperator = Rule(
        "BRK0001",
        "An operator buffers records that are committed automatically",
        "'{0}' reads ahead, so records are committed before they are processed, and a failure loses them. "
        + "Read batches, or set AutoCommit = false and commit after processing.");

    public static readonly DiagnosticDescriptor DeferredRecord = Rule(
        "BRK0002",
        "A record is committed while its processing is deferred",
        "'{0}' leaves the record for later, but it is committed after this iteration or call, so a failure loses it. "
        + "Finish it here, or use a consumer with AutoStoreOffsets = false and call StoreOffset after processing.");

    public static readonly DiagnosticDescriptor UnawaitedSend = Rule(
        "BRK0003",
        "A send is not awaited",
        "Nothing awaits the result of '{0}', so the record can be lost without an error. "
        + "Await it, or await PostAsync and then FlushAsync.");

    public static readonly DiagnosticDescriptor UnflushedPost = Rule(
        "BRK0004",
        "A posted record is not flushed",
        "PostAsync only buffers the record, and {0}, so it can be lost. Await FlushAsync, or use SendAsync.");

    private static DiagnosticDescriptor Rule(
        string id, string title, string message, DiagnosticSeverity severity = DiagnosticSeverity.Warning) =>
        new(id, title, message, "Broker", severity, isEnabledByDefault: true);
}
