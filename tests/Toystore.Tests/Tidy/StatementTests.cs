using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Toystore.Tests.Tidy;

/// <summary>A statement has one effect.</summary>
public sealed class StatementTests
{
    private const string Tuples = "give each target a statement of its own";
    private const string KeepsItself = "write an if";

    [Fact]
    public void No_statement_assigns_a_tuple_to_a_tuple_or_a_variable_to_itself()
    {
        var found = Sources
            .Files(["src", "tests", "bench", "samples"], ".cs", ".razor")
            .SelectMany(static path => CodeOf(path).SelectMany(ProblemsIn).Select(problem => $"{path}: {problem}"))
            .ToList();
        Assert.True(found.Count == 0, string.Join('\n', found));
    }

    [Theory]
    [InlineData("(a, b) = (x, y);", Tuples)]
    [InlineData("var (a, b) = (x, y);", Tuples)]
    [InlineData("(a, b) = (b, a + 1);", Tuples)]
    [InlineData("a = isNew ? b : a;", KeepsItself)]
    [InlineData("a.B = isOld ? a.B : 1;", KeepsItself)]
    [InlineData("a = isNew ? b : isOld ? c : a;", KeepsItself)]
    [InlineData("(a, b) = (b, a);", null)]
    [InlineData("var (key, value) = pair;", null)]
    [InlineData("a = isNew ? b : c;", null)]
    [InlineData("var copy = other with { A = isNew ? b : A };", null)]
    public void Swaps_and_the_deconstruction_of_one_value_are_allowed(string statement, string? advice) =>
        Assert.Equal(advice is null ? [] : [$"{statement[..^1]}: {advice}"], ProblemsIn(statement));

    // The markup of a component is no C#, so its lines are read one by one.
    private static string[] CodeOf(string path) =>
        path.EndsWith(".razor", StringComparison.Ordinal)
            ? Array.FindAll(Sources.Lines(path), static line => line.EndsWith(';'))
            : [Sources.Text(path)];

    private static IEnumerable<string> ProblemsIn(string code) =>
        from assignment in CSharpSyntaxTree.ParseText(code).GetRoot().DescendantNodes().OfType<AssignmentExpressionSyntax>()
        where assignment.IsKind(SyntaxKind.SimpleAssignmentExpression) && assignment.Parent is not InitializerExpressionSyntax
        let advice = AdviceFor(assignment)
        where advice is not null
        select $"{assignment}: {advice}";

    private static string? AdviceFor(AssignmentExpressionSyntax assignment) =>
        assignment switch
        {
            { Left: TupleExpressionSyntax left, Right: TupleExpressionSyntax right } => IsSwap(left, right) ? null : Tuples,
            { Left: DeclarationExpressionSyntax, Right: TupleExpressionSyntax } => Tuples,
            { Right: ConditionalExpressionSyntax choice } when HasBranch(choice, assignment.Left) => KeepsItself,
            _ => null,
        };

    private static bool IsSwap(TupleExpressionSyntax left, TupleExpressionSyntax right) =>
        left.Arguments is [var first, var second]
        && right.Arguments is [var forFirst, var forSecond]
        && IsSame(first, forSecond)
        && IsSame(second, forFirst);

    private static bool HasBranch(ConditionalExpressionSyntax choice, ExpressionSyntax value) =>
        IsSame(choice.WhenTrue, value)
        || IsSame(choice.WhenFalse, value)
        || (choice.WhenFalse is ConditionalExpressionSyntax next && HasBranch(next, value));

    private static bool IsSame(SyntaxNode one, SyntaxNode other) => one.ToString() == other.ToString();
}
