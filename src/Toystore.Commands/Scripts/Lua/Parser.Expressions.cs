namespace Toystore.Commands.Scripts.Lua;

// Expressions, by precedence climbing (Lua 5.1 reference manual, §2.5.6).
internal sealed partial class Parser
{
    private const int ConcatenationPrecedence = 4;
    private const int UnaryPrecedence = 7;

    // Returns 0 for a token that is no binary operator.
    private static int PrecedenceOf(Token token) =>
        token switch
        {
            Token.Or => 1,
            Token.And => 2,
            >= Token.Equal and <= Token.Greater => 3,
            Token.Concatenate => ConcatenationPrecedence,
            Token.Plus or Token.Minus => 5,
            Token.Times or Token.Divide or Token.Modulo => 6,
            Token.Power => UnaryPrecedence + 1,
            _ => 0,
        };

    private Expression[] ParseExpressions()
    {
        List<Expression> list = [ParseExpression()];
        while (Accept(Token.Comma))
        {
            list.Add(ParseExpression());
        }

        return [.. list];
    }

    // Parses operators that bind more tightly than the given precedence.
    private Expression ParseExpression(int above = 0)
    {
        Descend();
        var symbol = _lexer.Token;
        var left = Checked(
            Accept(Token.Not) || Accept(Token.Minus) || Accept(Token.Hash)
                ? new Expression.Unary(symbol, ParseExpression(UnaryPrecedence), Here)
                : ParseOperand()
        );
        while (PrecedenceOf(_lexer.Token) > above)
        {
            left = Checked(_lexer.Token == Token.Concatenate ? ParseConcatenation(left) : ParseBinary(left));
        }

        _levels--;
        return left;
    }

    private Expression ParseBinary(Expression left)
    {
        var symbol = _lexer.Token;
        Advance();
        var right = ParseExpression(symbol == Token.Power ? UnaryPrecedence : PrecedenceOf(symbol));
        _steps += symbol == Token.Power ? 8 : 0;
        return symbol switch
        {
            Token.And or Token.Or => new Expression.Logical(symbol == Token.Or, left, right),
            >= Token.Equal => new Expression.Comparison(symbol, left, right, Here),
            _ => new Expression.Arithmetic(symbol, left, right, Here),
        };
    }

    private Expression.Concatenation ParseConcatenation(Expression first)
    {
        List<Expression> parts = [first];
        while (Accept(Token.Concatenate))
        {
            parts.Add(ParseExpression(ConcatenationPrecedence));
        }

        return new Expression.Concatenation([.. parts], Here);
    }

    private Expression ParseOperand()
    {
        var value = _lexer.Value;
        var line = _lexer.Line;
        if (_lexer.Token == Token.Ellipsis && !_scopes.Function.IsVariadic)
        {
            throw _lexer.Error("cannot use '...' outside a vararg function");
        }

        return Accept(Token.Number) || Accept(Token.String) ? new Expression.Constant(value)
            : Accept(Token.Nil) ? new Expression.Constant(LuaValue.Nil)
            : Accept(Token.True) ? new Expression.Constant(true)
            : Accept(Token.False) ? new Expression.Constant(false)
            : Accept(Token.Ellipsis) ? new Expression.Varargs()
            : Accept(Token.OpenBrace) ? ParseTable(line)
            : Accept(Token.Function) ? ParseFunction(isMethod: false, line)
            : ParseSuffixed();
    }

    private Expression.Table ParseTable(int line)
    {
        var keys = new List<Expression?>();
        var values = new List<Expression>();
        while (_lexer.Token != Token.CloseBrace)
        {
            var key =
                Accept(Token.OpenBracket) ? ParseIndex()
                : _lexer.Token == Token.Name && _lexer.Peek() == Token.Assign ? new Expression.Constant(ParseName())
                : null;
            if (key is not null)
            {
                Expect(Token.Assign);
            }

            keys.Add(key);
            values.Add(ParseExpression());
            if (!Accept(Token.Comma) && !Accept(Token.Semicolon))
            {
                break;
            }
        }

        Close(Token.CloseBrace, Token.OpenBrace, line);
        return new Expression.Table([.. keys], [.. values], Here);
    }

    // Parses a name or parentheses, with the fields and calls that follow.
    private Expression ParseSuffixed()
    {
        Expression expression = _lexer.Token == Token.Name ? ParseVariable() : ParseParentheses();
        while (true)
        {
            Expression? longer =
                Accept(Token.Dot) ? FieldOf(expression, new Expression.Constant(ParseName()))
                : Accept(Token.OpenBracket) ? FieldOf(expression, ParseIndex())
                : Accept(Token.Colon) ? ParseCall(expression, ParseName())
                : _lexer.Token is Token.OpenParenthesis or Token.OpenBrace or Token.String ? ParseCall(expression, null)
                : null;
            if (longer is null)
            {
                return expression;
            }

            expression = Checked(longer);
        }
    }

    private Expression.Single ParseParentheses()
    {
        var line = _lexer.Line;
        var inner = Accept(Token.OpenParenthesis) ? ParseExpression() : throw _lexer.Error("unexpected symbol");
        Close(Token.CloseParenthesis, Token.OpenParenthesis, line);
        return new Expression.Single(inner) { Kind = inner.Kind, Name = inner.Name };
    }

    private Expression.Target ParseVariable()
    {
        var name = ParseName();
        return _scopes.Find(name) ?? new Expression.Global(new LuaString(name), _globals[name], Here) { Kind = "global", Name = name };
    }

    private Expression ParseIndex()
    {
        var index = ParseExpression();
        Expect(Token.CloseBracket);
        return index;
    }

    private Expression.Field FieldOf(Expression table, Expression index) =>
        new(table, index, Here) { Kind = "field", Name = (index as Expression.Constant)?.Value.AsString?.ToString() ?? "?" };

    private Expression.Call ParseCall(Expression target, string? method)
    {
        var site = new Site(_chunk, _lexer.Line) { Callee = method ?? target.Name, IsMethod = method is not null };
        var arguments = _lexer.Token switch
        {
            Token.String or Token.OpenBrace => [ParseOperand()],
            Token.OpenParenthesis when _lexer.Line == _lexer.LastLine => ParseArguments(),
            Token.OpenParenthesis => throw _lexer.Error("ambiguous syntax (function call x new statement)"),
            _ => throw _lexer.Error("function arguments expected"),
        };
        return new Expression.Call(target, method is null ? null : new(method) { Kind = "method", Name = method }, arguments, site);
    }

    private Expression[] ParseArguments()
    {
        var line = _lexer.Line;
        Advance();
        var arguments = _lexer.Token == Token.CloseParenthesis ? [] : ParseExpressions();
        Close(Token.CloseParenthesis, Token.OpenParenthesis, line);
        return arguments;
    }

    // A chain such as a + b + c is parsed by a loop, but runs by recursion.
    private T Checked<T>(T expression)
        where T : Expression
    {
        NoteHeight(expression.Height);
        return expression.Height <= ExpressionHeightMax ? expression : throw TooDeep();
    }
}
