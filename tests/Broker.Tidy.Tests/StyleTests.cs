using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace Broker.Tidy.Tests;

public sealed class StyleTests
{
    [Fact]
    public void Every_file_follows_the_style_rules() => Report.None(
        from file in Repository.Sources.Concat(Repository.ToolsAndSamples)
        from finding in StyleRules.Check(file.Unit)
        select $"{file.At(finding.Node)} {finding.Advice}",
        "see .editorconfig; dotnet format style fixes most of these");

    [Fact]
    public void Every_rule_of_the_editorconfig_is_checked() => Assert.Equal(
        StyleRules.Ids,
        Regex.Matches(Repository.Read(".editorconfig"), @"\.(IDE\d+)\.severity = (warning|error)")
            .Select(match => match.Groups[1].Value));

    [Theory]
    [InlineData("class A;", "IDE0040")]
    [InlineData("file class A { int _a; void B() { } int C => 1; A() { } }", "IDE0040 IDE0040 IDE0040 IDE0040")]
    [InlineData("namespace N; using System;", "IDE0065")]
    [InlineData("namespace N { }", "IDE0161")]
    [InlineData("file class A { private int a, _B; private const int _c = 1; }", "IDE1006 IDE1006 IDE1006")]
    [InlineData("file class A { static A() { } void I.B() { } private static readonly int C; private int _d; }", "")]
    [InlineData("using System; namespace N; public interface I { void B(); } public enum E { F }", "")]
    public void A_violation_is_found(string source, string rules) => Assert.Equal(
        rules,
        string.Join(' ', StyleRules.Check(SyntaxFactory.ParseCompilationUnit(source))
            .Select(each => each.Advice[..7])));
}
