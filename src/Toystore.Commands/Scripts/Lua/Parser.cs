using System.Runtime.CompilerServices;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>A compiler of Lua 5.1 (reference manual, §8) into trees that run themselves: recursive descent, in one pass.</summary>
internal sealed partial class Parser
{
    /// <summary>The length of the longest source, in bytes.</summary>
    public const int SourceBytesMax = 1 << 20;

    private const int LevelsMax = 200;
    private const int ExpressionHeightMax = 1000;

    private readonly Lexer _lexer;
    private readonly Scopes _scopes;
    private readonly string _chunk;
    private readonly LuaTable _globals;
    private int _levels;
    private int _steps; // the tokens of the current block so far, without those of inner blocks

    private Parser(string source, string chunk, LuaTable globals)
    {
        _lexer = new Lexer(source, chunk);
        _chunk = chunk;
        _globals = globals;
        _scopes = new Scopes(_lexer);
    }

    private Site Here => new(_chunk, _lexer.LastLine);

    private bool IsAtBlockEnd => _lexer.Token is Token.End or Token.Else or Token.ElseIf or Token.Until or Token.EndOfSource;

    /// <summary>Compiles a source into a function that any number of machines with these globals may call.</summary>
    /// <exception cref="LuaException">The source is too long, or has a syntax error.</exception>
    public static LuaFunction Compile(LuaString source, string chunk, LuaTable globals)
    {
        if (source.Length > SourceBytesMax)
        {
            throw new Site(chunk, 1).Error($"the source has more than {SourceBytesMax} bytes");
        }

        var parser = new Parser(source.ToString(), chunk, globals);
        parser._scopes.BeginFunction();
        parser._scopes.Function.IsVariadic = true;
        parser.Advance();
        var main = parser.ParseFunctionBlock([]);
        parser.Expect(Token.EndOfSource);
        return new LuaFunction(main.Body, []);
    }

    private Expression.Closure ParseFunction(bool isMethod, int line)
    {
        _scopes.BeginFunction();
        List<Variable> parameters = isMethod ? [_scopes.Declare("self")] : [];
        Expect(Token.OpenParenthesis);
        if (_lexer.Token != Token.CloseParenthesis)
        {
            do
            {
                _scopes.Function.IsVariadic = Accept(Token.Ellipsis);
                if (_scopes.Function.IsVariadic)
                {
                    break;
                }

                parameters.Add(_scopes.Declare(_lexer.Token == Token.Name ? ParseName() : throw _lexer.Error("<name> or '...' expected")));
            } while (Accept(Token.Comma));
        }

        Expect(Token.CloseParenthesis);
        var function = ParseFunctionBlock([.. parameters]);
        Close(Token.End, Token.Function, line);
        return function;
    }

    private Expression.Closure ParseFunctionBlock(Variable[] parameters)
    {
        var block = ParseBlock().Plus(parameters.Length);
        var function = _scopes.Function;
        _scopes.EndFunction();
        return new Expression.Closure(
            new FunctionBody(parameters, function.IsVariadic, function.Slots, function.Height, block),
            [.. function.Captures.Select(static capture => capture.Source)]
        );
    }

    private Block ParseBlock()
    {
        var mark = _scopes.Mark;
        var block = ParseStatements();
        _scopes.EndBlock(mark);
        return block;
    }

    // Leaves the variables of the block visible.
    private Block ParseStatements()
    {
        Descend();
        var outerSteps = _steps;
        var statements = new List<Statement>();
        _steps = 1;
        _scopes.Function.Blocks++;
        NoteHeight(0);
        while (!IsAtBlockEnd && statements is not [.., Statement.Return or Statement.TailCall or Statement.Break])
        {
            statements.Add(ParseStatement());
            _ = Accept(Token.Semicolon);
        }

        var block = new Block([.. statements], _steps);
        _steps = outerSteps;
        _levels--;
        _scopes.Function.Blocks--;
        return block;
    }

    private Statement ParseStatement()
    {
        var line = _lexer.Line;
        return Accept(Token.If) ? ParseIf(line)
            : Accept(Token.While) ? ParseWhile(line)
            : Accept(Token.Do) ? ParseDo(line)
            : Accept(Token.For) ? ParseFor(line)
            : Accept(Token.Repeat) ? ParseRepeat(line)
            : Accept(Token.Function) ? ParseNamedFunction(line)
            : Accept(Token.Local) ? ParseLocal(line)
            : Accept(Token.Return) ? ParseReturn()
            : Accept(Token.Break) ? (_scopes.Function.Loops > 0 ? new Statement.Break() : throw _lexer.Error("no loop to break"))
            : ParseCallOrAssignment();
    }

    private Statement.If ParseIf(int line)
    {
        var branches = new List<(Expression?, Block)>();
        do
        {
            var condition = ParseExpression();
            Expect(Token.Then);
            branches.Add((condition, ParseBlock()));
        } while (Accept(Token.ElseIf));
        if (Accept(Token.Else))
        {
            branches.Add((null, ParseBlock()));
        }

        Close(Token.End, Token.If, line);
        return new Statement.If([.. branches]);
    }

    private Block ParseDo(int line)
    {
        var block = ParseBlock();
        Close(Token.End, Token.Do, line);
        return block;
    }

    private Statement.While ParseWhile(int line)
    {
        var before = _steps;
        var condition = ParseExpression();
        return new Statement.While(condition, ParseLoopBlock(Token.While, line, [], out _).Plus(_steps - before));
    }

    private Statement.Repeat ParseRepeat(int line)
    {
        var mark = _scopes.Mark;
        var before = _steps;
        _scopes.Function.Loops++;
        var block = ParseStatements();
        _scopes.Function.Loops--;
        Close(Token.Until, Token.Repeat, line);
        var until = ParseExpression();
        _scopes.EndBlock(mark);
        return new Statement.Repeat(block.Plus(_steps - before), until);
    }

    private Statement ParseFor(int line)
    {
        var names = ParseNames();
        var site = new Site(_chunk, line) { Callee = "(for generator)" };
        if (names.Count == 1 && Accept(Token.Assign))
        {
            var first = ParseExpression();
            Expect(Token.Comma);
            var last = ParseExpression();
            var step = Accept(Token.Comma) ? ParseExpression() : new Expression.Constant(1);
            var body = ParseLoopBlock(Token.For, line, names, out var counter);
            return new Statement.NumericFor(counter[0], first, last, step, body, site);
        }

        if (!Accept(Token.In))
        {
            throw _lexer.Error(names.Count == 1 ? "'=' or 'in' expected" : "'in' expected");
        }

        var values = ParseExpressions();
        var block = ParseLoopBlock(Token.For, line, names, out var variables);
        return new Statement.GenericFor(variables, values, block, site);
    }

    private Block ParseLoopBlock(Token loop, int line, List<string> names, out Variable[] variables)
    {
        var mark = _scopes.Mark;
        variables = [.. names.Select(_scopes.Declare)];
        Expect(Token.Do);
        _scopes.Function.Loops++;
        var block = ParseStatements();
        _scopes.Function.Loops--;
        _scopes.EndBlock(mark);
        Close(Token.End, loop, line);
        return block.Plus(1 + names.Count);
    }

    private Statement.Assignment ParseNamedFunction(int line)
    {
        var target = ParseVariable();
        var isMethod = false;
        while (!isMethod && (Accept(Token.Dot) || (isMethod = Accept(Token.Colon))))
        {
            target = Checked(FieldOf(target, new Expression.Constant(ParseName())));
        }

        return new Statement.Assignment(target, ParseFunction(isMethod, line));
    }

    private Statement ParseLocal(int line)
    {
        if (Accept(Token.Function))
        {
            var variable = _scopes.Declare(ParseName());
            var assignment = new Statement.Assignment(new Expression.Local(variable), ParseFunction(isMethod: false, line));
            return new Block([new Statement.Declaration([variable], []), assignment], 0);
        }

        var names = ParseNames();
        var values = Accept(Token.Assign) ? ParseExpressions() : [];
        return new Statement.Declaration([.. names.Select(_scopes.Declare)], values);
    }

    private Statement ParseReturn()
    {
        var values = IsAtBlockEnd || _lexer.Token == Token.Semicolon ? [] : ParseExpressions();
        return values is [Expression.Call call] ? new Statement.TailCall(call) : new Statement.Return(values);
    }

    private Statement ParseCallOrAssignment()
    {
        var first = ParseSuffixed();
        if (first is Expression.Call call)
        {
            call.Site.IsStatement = true;
            return new Statement.Call(call);
        }

        List<Expression.Target> targets = [TargetOf(first)];
        while (Accept(Token.Comma))
        {
            targets.Add(TargetOf(ParseSuffixed()));
        }

        Expect(Token.Assign);
        var values = ParseExpressions();
        return (targets, values) is ([var target], [var value])
            ? new Statement.Assignment(target, value)
            : new Statement.Assignments([.. targets], values);

        Expression.Target TargetOf(Expression expression) => expression as Expression.Target ?? throw _lexer.Error("syntax error");
    }

    private List<string> ParseNames()
    {
        List<string> names = [ParseName()];
        while (Accept(Token.Comma))
        {
            names.Add(ParseName());
        }

        return names;
    }

    private string ParseName()
    {
        var name = _lexer.Text;
        Expect(Token.Name);
        return name;
    }

    private void Descend()
    {
        if (++_levels > LevelsMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw TooDeep();
        }
    }

    private LuaException TooDeep() => new Site(_chunk, _lexer.Line).Error("chunk has too many syntax levels");

    private void NoteHeight(int ofExpression) =>
        _scopes.Function.Height = Math.Max(_scopes.Function.Height, _scopes.Function.Blocks + ofExpression);

    private void Advance()
    {
        _steps++;
        _lexer.Advance();
    }

    private bool Accept(Token token)
    {
        var isThere = _lexer.Token == token;
        if (isThere)
        {
            Advance();
        }

        return isThere;
    }

    private void Expect(Token token) => Close(token, token, _lexer.Line);

    private void Close(Token closer, Token opener, int line)
    {
        if (!Accept(closer))
        {
            var what = line == _lexer.Line ? "" : $" (to close '{Lexer.SpellingOf(opener)}' at line {line})";
            throw _lexer.Error($"'{Lexer.SpellingOf(closer)}' expected{what}");
        }
    }
}
