using System.Reflection;
using Broker.Client.CodeFixes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using Xunit;

namespace Broker.Client.Analyzers.Tests;

/// <summary>A user's top-level program, compiled against the real SDK.</summary>
internal sealed class Snippet(Document document)
{
    /// <summary>Declares <c>c</c>, a group member with the default options.</summary>
    public const string Member = """
        await using var c = client.CreateConsumer<string, string>(new() { GroupId = name });
        c.Subscribe(name);

        """;

    // A second file, so the analyzer cannot see how "injected", "options" and "p" were created.
    private const string Surroundings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Channels;
        global using System.Threading.Tasks;
        global using Broker.Client;
        global using Broker.Client.Hosting;
        global using static App;
        global using Record = Broker.Client.ConsumedRecord<string, string>;

        public static class App
        {
            public static BrokerClient client;
            public static string name;
            public static CancellationToken token;
            public static Action<string> save;
            public static ConsumerOptions options;
            public static IBrokerConsumer<string, string> injected;
            public static IQueueConsumer<string, string> jobs;
            public static IBrokerProducer<string, string> p;
            public static Producer raw;
            public static Channel<object> pipe;
            public static List<object> list;

            public static async Task Save(params IEnumerable<Record> records)
            {
                await Task.Yield();
                foreach (Record record in records)
                    save(record.Value);
            }
        }
        """;

    private static readonly Project Empty = new AdhocWorkspace().AddProject("App", LanguageNames.CSharp)
        .WithCompilationOptions(new CSharpCompilationOptions(OutputKind.ConsoleApplication))
        .AddMetadataReferences($"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "Broker"
                || Path.GetFileName(path).StartsWith("Microsoft.Extensions.", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)))
        .AddDocument("App.cs", Surroundings).Project;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static Snippet Of(string code) => new(Empty.AddDocument("Program.cs", code, filePath: "/app/Program.cs"));

    public Snippet WithConfig(string path, string text) => new(document.Project
        .AddAnalyzerConfigDocument(path, SourceText.From(text), filePath: path).Project.GetDocument(document.Id)!);

    public async Task<string> TextAsync() => $"{await document.GetTextAsync(Token)}";

    public async Task<Diagnostic[]> AnalyzeAsync(bool mustCompile = true, DiagnosticAnalyzer? analyzer = null)
    {
        Compilation compilation = (await document.Project.GetCompilationAsync(Token))!;
        if (mustCompile)
            Assert.DoesNotContain(compilation.GetDiagnostics(Token), each => each.Severity == DiagnosticSeverity.Error);
        analyzer ??= new RecordLossAnalyzer();
        return [.. await compilation.WithAnalyzers([analyzer], document.Project.AnalyzerOptions)
            .GetAnalyzerDiagnosticsAsync(Token)];
    }

    /// <summary>Fixes the only diagnostic. Null if no fix is offered.</summary>
    public async Task<Snippet?> FixAsync()
    {
        List<CodeAction> offered = [];
        await new RecordLossFixes().RegisterCodeFixesAsync(
            new(document, Assert.Single(await AnalyzeAsync()), (action, _) => offered.Add(action), Token));
        if (offered.SingleOrDefault() is not { } fix)
            return null;
        var change = (ApplyChangesOperation)Assert.Single(await fix.GetOperationsAsync(Token));
        return new(change.ChangedSolution.GetDocument(document.Id)!);
    }

    /// <summary>Runs the program. <paramref name="name"/> is its topic and its group.</summary>
    public async Task RunAsync(BrokerClient client, string name, Action<string> save, CancellationToken token)
    {
        using MemoryStream image = new();
        Assert.True((await document.Project.GetCompilationAsync(token))!.Emit(image, cancellationToken: token).Success);
        Assembly program = Assembly.Load(image.ToArray());
        (string, object)[] fields = [("client", client), ("name", name), ("save", save), ("token", token)];
        foreach ((string field, object value) in fields)
            program.GetType("App")!.GetField(field)!.SetValue(null, value);
        await program.GetType("Program")!.GetMethod("<Main>$", BindingFlags.NonPublic | BindingFlags.Static)!
            .CreateDelegate<Func<string[], Task>>()([]);
    }
}
