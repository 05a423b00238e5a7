using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Reports client options that are made in code, in a file that never sets their <c>Defaults</c>.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DefaultsAnalyzer : DiagnosticAnalyzer
{
    private const string Options = "Broker.Client.ClientOptions";

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.OldDefaults);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(Analyze, OperationKind.Invocation, OperationKind.ObjectCreation);
    }

    private static void Analyze(OperationAnalysisContext context)
    {
        IOperation operation = context.Operation;
        bool isOld = operation switch
        {
            IInvocationOperation { TargetMethod: { Name: "AddBroker" or "AddKeyedBroker" } method } =>
                method.ContainingType.Name == "BrokerRegistration"
                && method.Parameters.Any(parameter => parameter.Name == "bootstrapServers"),
            IInvocationOperation { TargetMethod.Name: "For" } or IObjectCreationOperation =>
                operation.Type is { Name: "ClientOptions" } type && type.ToDisplayString() == Options
                && !operation.Syntax.SyntaxTree.GetRoot(context.CancellationToken).DescendantNodes()
                    .OfType<AssignmentExpressionSyntax>()
                    .Any(each => each.Left is IdentifierNameSyntax { Identifier.Text: "Defaults" }),
            _ => false,
        };
        if (isOld)
            context.ReportDiagnostic(Diagnostic.Create(Rules.OldDefaults, operation.Syntax.GetLocation()));
    }
}
