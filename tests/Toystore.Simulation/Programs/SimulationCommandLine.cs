using System.CommandLine;
using System.CommandLine.Invocation;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Membership;
using Toystore.Simulation.Worlds;
using HuntOptions = Toystore.Simulation.Mutations.CampaignOptions;

namespace Toystore.Simulation.Programs;

/// <summary>The program: reads the command line, runs seeds, says what came of it.</summary>
internal sealed class SimulationCommandLine
{
    private const string Then = "then";

    private readonly Terminal _terminal;
    private readonly ProgramActions _actions;
    private readonly Option<ulong?> _seed = Choices.Whole("--seed", "Run this seed.", 0, ulong.MaxValue);
    private readonly Option<ulong?> _seeds = Choices.Whole("--seeds", "Run so many seeds.", 1, 1_000_000_000);
    private readonly Option<ulong?> _first = Choices.Whole("--first", "The first of them. [default: 1]", 0, ulong.MaxValue - 1_000_000_000);
    private readonly Option<string?> _theme = new("--theme")
    {
        Description = "Run seeds of this theme, from its first. Without --seeds and --minutes: as many as the checks run.",
        HelpName = "NAME",
    };
    private readonly Option<ulong?> _skip = Choices.Whole(
        "--skip",
        "Leave out so many of the theme's first seeds, to run fresh ones. [default: 0]",
        0,
        1_000_000_000
    );
    private readonly Option<bool> _themes = new("--themes") { Description = "List the themes." };
    private readonly Option<string?> _check = new("--check")
    {
        Description = "Run the seeds of ./check (basic), of ./check rest, or of ./check quick.",
        HelpName = "basic|rest|quick",
    };
    private readonly Option<TimeSpan?> _minutes = Choices.Minutes(
        "--minutes",
        "Begin no seed after so many minutes of real time. Without --seeds: run as many as there is time for.",
        0.001
    );
    private readonly Option<bool> _trace = new("--trace") { Description = "Print every event of the seed." };
    private readonly Option<ulong?> _twice = Choices.Whole(
        "--twice",
        "Run so many of the first seeds twice and compare all that happened.",
        1,
        1_000_000_000
    );
    private readonly Option<ulong?> _threads = Choices.Whole(
        "--threads",
        "Worlds at the same time, each on its own thread. [default: one for each processor]",
        1,
        1024
    );
    private readonly Option<IReadOnlyList<int>?> _faults = Choices.Faults(
        "--faults",
        "Run the seed with these of its faults only, or with 'none'."
    );
    private readonly Option<string[]> _reaches = new("--reaches")
    {
        Description =
            "Find the first seed whose trace has this text; repeat it for several, in order. --seeds: how many to try. [default: 1000]",
        HelpName = "TEXT",
    };
    private readonly Option<TimeSpan?> _shrink = Choices.Minutes(
        "--shrink",
        "Spend at most so much time on leaving out faults of a seed that failed; 0 for none. [default: 1]",
        0
    );
    private readonly Option<bool> _measureIdle = new("--measure-idle")
    {
        Description = "Run five idle nodes for an hour of virtual time, and say how long that takes.",
    };
    private readonly Option<string?> _swim = new("--swim")
    {
        Description =
            "Measure the membership protocol in virtual time: some of "
            + string.Join(',', SwimReport.Parts)
            + ", or all. --seed: chance. [default: 1]",
        HelpName = "PARTS",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<ulong?> _members = Choices.Whole(
        "--members",
        "With --swim: up to so many members; with --topology: so many. [default: 1000]",
        10,
        20_000
    );
    private readonly Option<bool> _topology = new("--topology")
    {
        Description =
            "Let a node join a large cluster, in virtual time, and say how soon all have the new topology, and what that costs. --seed: chance. [default: 1]",
    };
    private readonly Option<string?> _mutations = new("--mutations")
    {
        Description =
            "Plant bugs in a copy of the sources and run seeds until each is found: these, or all. --seeds: how many each is given. [default: 500]",
        HelpName = "NAMES",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _markdown = new("--markdown")
    {
        Description = "Write the table of planted bugs to this file, to paste into Mutations/README.md.",
        HelpName = "FILE",
    };
    private readonly Option<bool> _json = new("--json") { Description = "Print JSON at the end, and nothing else on the standard output." };

    private bool _isInterrupted; // the exit code does not tell, if a seed has failed before

    /// <param name="terminal">The terminal to write to.</param>
    /// <param name="actions">The actions to run.</param>
    public SimulationCommandLine(Terminal terminal, ProgramActions actions)
    {
        _terminal = terminal;
        _actions = actions;
    }

    /// <summary>
    /// Runs command lines that are joined by <c>then</c>, one after the other. The result is the first <see cref="ExitCode"/> that tells of
    /// a problem.
    /// </summary>
    public async Task<int> RunAsync(IReadOnlyList<string> args, CancellationToken cancellationToken = default)
    {
        var first = args.TakeWhile(static word => word != Then).ToList();
        var code = await RunOneLineAsync(first, cancellationToken);
        if (first.Count == args.Count || _isInterrupted || code == ExitCode.Interrupted)
        {
            return code;
        }

        var later = await RunAsync([.. args.Skip(first.Count + 1)], cancellationToken);
        return code == ExitCode.Done ? later : code;
    }

    private async Task<int> RunOneLineAsync(IReadOnlyList<string> args, CancellationToken cancellationToken)
    {
        var parsed = Build().Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
        if (parsed.Action is ParseErrorAction)
        {
            foreach (var error in parsed.Errors)
            {
                _terminal.Error.WriteLine(error.Message);
            }

            _terminal.Error.WriteLine("Try --help.");
            return ExitCode.Usage;
        }

        return await parsed.InvokeAsync(
            new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                Output = _terminal.Output,
                Error = _terminal.Error,
                ProcessTerminationTimeout = TimeSpan.FromMinutes(1),
            },
            cancellationToken
        );
    }

    private RootCommand Build()
    {
        var root = new RootCommand(
            "Runs whole Toystore clusters in imaginary worlds, one for each seed, with faults, and checks every promise. docs/internals/simulation.md says how to read what it finds.\n\n"
                + $"Several command lines that are joined by '{Then}' share one process, which compiles the code of the nodes once.\n\n"
                + ExitCode.Summary
        );
        foreach (
            var option in (Option[])
                [
                    _seed,
                    _seeds,
                    _first,
                    _theme,
                    _skip,
                    _themes,
                    _check,
                    _minutes,
                    _trace,
                    _twice,
                    _threads,
                    _faults,
                    _reaches,
                    _shrink,
                    _measureIdle,
                    _swim,
                    _topology,
                    _members,
                    _mutations,
                    _markdown,
                    _json,
                ]
        )
        {
            root.Add(option);
        }

        root.SetAction(
            async (parsed, cancellationToken) =>
            {
                try
                {
                    return parsed.GetValue(_themes) ? ListThemes(parsed)
                        : parsed.GetValue(_check) is { } form ? await OnItsOwnThreadAsync(() => Check(parsed, form, cancellationToken))
                        : parsed.GetResult(_swim) is not null ? await OnItsOwnThreadAsync(() => MeasureSwim(parsed))
                        : parsed.GetValue(_topology) ? await OnItsOwnThreadAsync(() => MeasureTopology(parsed))
                        : parsed.GetValue(_measureIdle) ? await OnItsOwnThreadAsync(() => MeasureIdle(parsed))
                        : parsed.GetResult(_mutations) is not null ? await HuntAsync(parsed, cancellationToken)
                        : parsed.GetValue(_reaches) is { Length: > 0 } reaches
                            ? await OnItsOwnThreadAsync(() => Find(parsed, reaches, cancellationToken))
                        : await OnItsOwnThreadAsync(() => Run(parsed, Options(parsed), cancellationToken));
                }
                catch (UsageException e)
                {
                    _terminal.Error.WriteLine(e.Message);
                    return ExitCode.Usage;
                }
                finally
                {
                    _isInterrupted = cancellationToken.IsCancellationRequested;
                }
            }
        );
        return root;
    }

    /// <summary>Worlds run on threads where nothing else does; and this one must be free to hear Ctrl-C.</summary>
    private static Task<int> OnItsOwnThreadAsync(Func<int> work)
    {
        var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() =>
        {
            try
            {
                ended.SetResult(work());
            }
            catch (Exception e)
            {
                ended.SetException(e);
            }
        });
        thread.Name = "program";
        thread.Start();
        return ended.Task;
    }

    private int ListThemes(ParseResult parsed)
    {
        if (parsed.Tokens.Count > 1)
        {
            throw new UsageException("--themes runs no seeds: leave out everything else, or name one with --theme.");
        }

        foreach (var theme in NamedTheme.All)
        {
            _terminal.Output.WriteLine($"{theme.Name, -16} from {theme.First, -9} {theme.Summary}");
        }

        return ExitCode.Done;
    }

    /// <summary>Runs every campaign of a check, also after one has failed. The result is the exit code of the first that failed.</summary>
    private int Check(ParseResult parsed, string form, CancellationToken cancellationToken)
    {
        foreach (var option in parsed.CommandResult.Command.Options.Except([_check, _threads, _shrink]))
        {
            if (parsed.GetResult(option) is { Implicit: false })
            {
                throw new UsageException($"--check takes --threads and --shrink only: leave out {option.Name}.");
            }
        }

        var code = ExitCode.Done;
        foreach (var campaign in CheckedSeeds.Of(form))
        {
            var ended = Run(parsed, campaign with { Threads = Threads(parsed) }, cancellationToken);
            if (code == ExitCode.Done)
            {
                code = ended;
            }

            if (cancellationToken.IsCancellationRequested)
            {
                return code == ExitCode.Done ? ExitCode.Interrupted : code;
            }
        }

        return code;
    }

    private int MeasureSwim(ParseResult parsed)
    {
        TakesSeedAndMembersOnly(parsed, _swim, _topology);
        var parts = parsed.GetValue(_swim)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            ?? [.. SwimReport.Parts];
        if (parts.FirstOrDefault(part => !SwimReport.Parts.Contains(part)) is { } unknown)
        {
            throw new UsageException($"--swim measures no '{unknown}': it measures {string.Join(", ", SwimReport.Parts)}.");
        }

        _actions.MeasureSwim(_terminal.Output, parts, parsed.GetValue(_seed) ?? 1, (int)(parsed.GetValue(_members) ?? 1000));
        return ExitCode.Done;
    }

    private int MeasureTopology(ParseResult parsed)
    {
        TakesSeedAndMembersOnly(parsed, _topology, _swim);
        _actions.MeasureTopology(_terminal.Output, parsed.GetValue(_seed) ?? 1, (int)(parsed.GetValue(_members) ?? 1000));
        return ExitCode.Done;
    }

    private void TakesSeedAndMembersOnly(ParseResult parsed, Option measure, Option other)
    {
        foreach (
            var option in (Option[])
                [
                    _seeds,
                    _first,
                    _theme,
                    _skip,
                    _minutes,
                    _trace,
                    _twice,
                    _threads,
                    _faults,
                    _shrink,
                    _measureIdle,
                    _mutations,
                    _json,
                    _reaches,
                    other,
                ]
        )
        {
            if (parsed.GetResult(option) is { Implicit: false })
            {
                throw new UsageException($"{measure.Name} takes --seed and --members only: leave out {option.Name}.");
            }
        }
    }

    private int MeasureIdle(ParseResult parsed)
    {
        if (parsed.Tokens.Count > 1)
        {
            throw new UsageException("--measure-idle runs no seeds: leave out everything else.");
        }

        var figures = _actions.MeasureIdle();
        _terminal.Output.WriteLine(figures);
        if (figures.Problem is { } problem)
        {
            _terminal.Output.WriteLine(problem);
            return ExitCode.Broken;
        }

        return ExitCode.Done;
    }

    private Task<int> HuntAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        foreach (var option in (Option[])[_seed, _first, _theme, _skip, _minutes, _trace, _twice, _faults, _shrink, _json, _reaches])
        {
            if (parsed.GetResult(option) is { Implicit: false })
            {
                throw new UsageException($"--mutations takes --seeds, --threads and --markdown only: leave out {option.Name}.");
            }
        }

        return _actions.Hunt(
            new HuntOptions
            {
                Names = parsed.GetValue(_mutations)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    ?? [],
                Seeds = (int)(parsed.GetValue(_seeds) ?? 500),
                Processes = Threads(parsed),
                Markdown = parsed.GetValue(_markdown),
            },
            cancellationToken
        );
    }

    private int Find(ParseResult parsed, string[] reaches, CancellationToken cancellationToken)
    {
        foreach (var option in (Option[])[_seed, _minutes, _trace, _twice, _threads, _faults, _shrink, _json])
        {
            if (parsed.GetResult(option) is { Implicit: false })
            {
                throw new UsageException($"--reaches takes --first, --theme, --skip and --seeds only: leave out {option.Name}.");
            }
        }

        var count = parsed.GetValue(_seeds) ?? 1000;
        var first = Seeds(parsed, count).First;
        for (var seed = first; seed < first + count; seed++)
        {
            if (cancellationToken.IsCancellationRequested)
            {
                return ExitCode.Interrupted;
            }

            var (result, missed) = Replay.Follow(_actions.Run, seed, reaches);
            if (result.Kind != FailureKind.None)
            {
                _terminal.Output.WriteLine($"Seed {seed} fails: {Commands.Replay(seed)}");
                return ExitCode.Of(result.Kind);
            }

            if (missed is null)
            {
                _terminal.Output.WriteLine($"Seed {seed} reaches every text.");
                return ExitCode.Done;
            }
        }

        throw new UsageException($"None of {count} seeds from {first} reaches every text. Check the texts, or raise --seeds.");
    }

    private int Run(ParseResult parsed, CampaignOptions options, CancellationToken cancellationToken)
    {
        var isJson = parsed.GetValue(_json);
        var run = parsed.GetValue(_faults) is { } numbers
            ? WithFaults(_actions.Run, Replay.Choose(_actions.Run, options.Seeds.First, numbers))
            : _actions.Run;
        var traced = parsed.GetValue(_trace) ? WithListener(run, (isJson ? _terminal.Error : _terminal.Output).WriteLine) : run;
        var result = parsed.GetValue(_seed) is not null
            ? RunOne(traced, options, isJson, cancellationToken)
            : ProgressView.Watch(_terminal, progress =>
                new Campaign(options, run, _terminal.Time).Run(
                    now => progress.Say(CampaignTexts.Live(now, options.TimeMax)),
                    cancellationToken
                )
            );
        Report(result, options, run, parsed.GetValue(_shrink) ?? TimeSpan.FromMinutes(1), isJson, cancellationToken);
        return result switch
        {
            { Broken: not null } => ExitCode.Broken,
            { Failures: [var lowest, ..] } => ExitCode.Of(lowest.Kind),
            { End: CampaignEnd.Interrupted } => ExitCode.Interrupted,
            _ => ExitCode.Done,
        };
    }

    private CampaignResult RunOne(RunSeed run, CampaignOptions options, bool isJson, CancellationToken cancellationToken)
    {
        RunResult? last = null;
        var result = new Campaign(options, (seed, how) => last = run(seed, how), _terminal.Time).Run(cancellationToken: cancellationToken);
        if (last is { Kind: FailureKind.None } && result.Failures.Count == 0 && !isJson)
        {
            foreach (var line in CampaignTexts.Passed(last))
            {
                _terminal.Output.WriteLine(line);
            }
        }

        return result;
    }

    private CampaignOptions Options(ParseResult parsed)
    {
        if (parsed.GetValue(_members) is not null)
        {
            throw new UsageException("--members belongs to --swim and --topology: a seed decides how many nodes its world has.");
        }

        var seed = parsed.GetValue(_seed);
        var seeds = parsed.GetValue(_seeds);
        var minutes = parsed.GetValue(_minutes);
        if (seed is null && seeds is null && minutes is null && parsed.GetValue(_theme) is null)
        {
            throw new UsageException(
                "Say what to run: --seed 42 for one seed, --seeds 1000 or --minutes 10 for many. --help lists everything."
            );
        }

        if (seed is not null && (seeds is not null || minutes is not null || parsed.GetValue(_first) is not null))
        {
            throw new UsageException("--seed runs one seed: leave out --seeds, --first and --minutes, or leave out --seed.");
        }

        if (seed is not null && (parsed.GetValue(_theme) is not null || parsed.GetValue(_skip) is not null))
        {
            throw new UsageException("A seed decides its theme: leave out --theme and --skip, or leave out --seed.");
        }

        if (seed is null && (parsed.GetValue(_trace) || parsed.GetValue(_faults) is not null))
        {
            throw new UsageException("--trace and --faults are about one seed: name it with --seed.");
        }

        if (parsed.GetValue(_trace) && parsed.GetValue(_twice) is not null)
        {
            throw new UsageException("--trace prints one run: leave out --twice. If two runs differ, --twice says at which event.");
        }

        return new CampaignOptions
        {
            Seeds = seed is { } one ? SeedRange.One(one) : Seeds(parsed, seeds),
            TimeMax = minutes,
            Twice = parsed.GetValue(_twice) ?? 0,
            Threads = seed is null ? Threads(parsed) : 1,
            KeepsResults = false,
        };
    }

    private SeedRange Seeds(ParseResult parsed, ulong? count)
    {
        var first = parsed.GetValue(_first);
        var skipped = parsed.GetValue(_skip);
        if (parsed.GetValue(_theme) is not { } name)
        {
            return skipped is null
                ? new SeedRange(first ?? 1, count)
                : throw new UsageException("--skip belongs to --theme: without a theme, say where to begin with --first.");
        }

        if (first is not null)
        {
            throw new UsageException("A theme has its own first seed: leave out --first. --skip begins later in the theme.");
        }

        var theme = NamedTheme.Of(name);
        var isOpenEnded = parsed.GetValue(_minutes) is not null;
        return theme.Seeds(skipped ?? 0, count ?? (isOpenEnded ? null : theme.Rest + theme.Basic));
    }

    private int Threads(ParseResult parsed) => (int)(parsed.GetValue(_threads) ?? (ulong)Environment.ProcessorCount);

    private void Report(
        CampaignResult result,
        CampaignOptions options,
        RunSeed run,
        TimeSpan shrinkMax,
        bool isJson,
        CancellationToken cancellationToken
    )
    {
        var text = isJson ? TextWriter.Null : _terminal.Output;
        Shrunk? shrunk = null;
        TraceDifference? difference = null;
        if (result.Broken is { } broken)
        {
            text.WriteLine(
                $"The simulator itself failed at seed {broken.Seed}; see it again: {Commands.Replay(broken.Seed)}\n{broken.Thrown}"
            );
        }
        else if (result.Failures is [var lowest, ..])
        {
            (shrunk, difference) = new FailureReport(_terminal, run, shrinkMax).Write(text, lowest, cancellationToken);
            text.WriteLine();
        }

        foreach (var line in CampaignTexts.Summary(result, options))
        {
            text.WriteLine(line);
        }

        if (isJson)
        {
            _terminal.Output.WriteLine(JsonReport.Of(result, options, _terminal.Commit(), shrunk, difference));
        }
    }

    private static RunSeed WithFaults(RunSeed run, IReadOnlyList<Fault> faults) =>
        (seed, options) => run(seed, options with { Faults = options.Faults ?? faults }) with { Faults = options.Faults ?? faults };

    private static RunSeed WithListener(RunSeed run, Action<string> listener) =>
        (seed, options) => run(seed, options with { Listener = listener });
}
