using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Reports uses of consumers and producers that lose records without an error.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class RecordLossAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(
        Rules.AnalysisFailed, Rules.BufferingOperator, Rules.DeferredRecord, Rules.UnawaitedSend, Rules.UnflushedPost);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(Analyze, OperationKind.Invocation);
    }

    private static void Analyze(OperationAnalysisContext context)
    {
        var call = (IInvocationOperation)context.Operation;
        string name = call.TargetMethod.Name;
        try
        {
            if (Sends.IsSend(call))
            {
                if (Sends.IsUnawaited(call))
                    Report(Rules.UnawaitedSend, name);
                else if (Sends.MissingFlush(call) is { } cause)
                    Report(Rules.UnflushedPost, cause);
            }
            else if (RecordStreams.BufferedRead(call) is { } read && CommitMode.IsAutomatic(read))
            {
                Report(Rules.BufferingOperator, name);
            }
            else if (Deferrals.ScopeOf(call) is { CommitsAutomatically: true })
            {
                Report(Rules.DeferredRecord, name);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The compiler would report the warning AD0001, which can fail the build.
            Report(Rules.AnalysisFailed, e.ToString());
        }

        void Report(DiagnosticDescriptor rule, string argument)
        {
            SyntaxNode at = call.Syntax is InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax dot }
                ? dot.Name
                : call.Syntax;
            context.ReportDiagnostic(Diagnostic.Create(rule, at.GetLocation(), argument));
        }
    }
}
